// DTLS 1.2 (RFC 6347) with self-signed certificates that are checked by their fingerprints (RFC 8122), by OpenSSL.
#include <openssl/err.h>
#include <openssl/rand.h>
#include <string.h>

#include "Connection.h"

// A BIO that keeps the borders of datagrams, which OpenSSL 3.0's memory BIO does not.
static int write_datagram(BIO *bio, const char *bytes, int count) {
    mesh_ice_send(BIO_get_data(bio), bytes, (size_t)count);
    return count;
}

static int read_datagram(BIO *bio, char *bytes, int capacity) {
    mesh_rtc_connection *connection = BIO_get_data(bio);
    size_t count = connection->datagram_count;
    connection->datagram_count = 0;
    BIO_clear_retry_flags(bio);
    if (count == 0 || count > (size_t)capacity) {
        BIO_set_retry_read(bio);
        return -1;
    }
    memcpy(bytes, connection->datagram, count);
    return (int)count;
}

static long control(BIO *bio, int command, long number, void *pointer) {
    (void)bio, (void)number, (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

static BIO *make_bio(mesh_rtc_connection *connection) {
    static BIO_METHOD *method;
    if (!method && (method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "ICE"))) {
        BIO_meth_set_write(method, write_datagram);
        BIO_meth_set_read(method, read_datagram);
        BIO_meth_set_ctrl(method, control);
    }
    BIO *bio = method ? BIO_new(method) : NULL;
    if (!bio) return NULL;
    BIO_set_data(bio, connection);
    BIO_set_init(bio, 1);
    return bio;
}

static int verify(X509_STORE_CTX *store, void *unused) {
    (void)unused;
    mesh_rtc_connection *connection = SSL_get_app_data(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
    if (X509_digest(X509_STORE_CTX_get0_cert(store), EVP_sha256(), connection->remote_fingerprint, NULL) == 1) {
        for (size_t i = 0; i < connection->expected_count; i++) {
            if (!memcmp(connection->expected_fingerprints[i], connection->remote_fingerprint, mesh_rtc_fingerprint_bytes)) return 1;
        }
    }
    mesh_rtc_fail(connection, "the peer's certificate does not have the fingerprint in its description");
    X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED);
    return 0;
}

static SSL_CTX *shared_context(void) {
    static SSL_CTX *shared;
    if (shared) return shared;
    SSL_CTX *context = SSL_CTX_new(DTLS_method());
    // RFC 8827, section 6.5: the first suite is mandatory, and renegotiation is forbidden.
    const char *suites = "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-AES128-GCM-SHA256";
    if (!context || !SSL_CTX_set_min_proto_version(context, DTLS1_2_VERSION) || !SSL_CTX_set_cipher_list(context, suites)
        // No media is sent, but some peers end a handshake that agrees on no SRTP profile. This call returns 0 on success.
        || SSL_CTX_set_tlsext_use_srtp(context, "SRTP_AEAD_AES_128_GCM:SRTP_AES128_CM_SHA1_80")) {
        SSL_CTX_free(context);
        return NULL;
    }
    SSL_CTX_set_options(context, SSL_OP_NO_QUERY_MTU | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_max_cert_list(context, 16 << 10);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    SSL_CTX_set_cert_verify_callback(context, verify, NULL);
    return shared = context;
}

// Each connection has its own certificate, so that a signature of its fingerprint is valid for no other connection.
static bool add_certificate(mesh_rtc_connection *connection) {
    enum { day = 24 * 60 * 60 };
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = X509_new();
    X509_NAME *name = certificate ? X509_get_subject_name(certificate) : NULL;
    uint64_t serial;
    bool is_made = key && name && RAND_bytes((uint8_t *)&serial, sizeof serial) == 1 && X509_set_version(certificate, 2)
        && ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial >> 1 | 1)
        && X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const uint8_t *)"WebRTC", -1, -1, 0)
        && X509_set_issuer_name(certificate, name) && X509_gmtime_adj(X509_getm_notBefore(certificate), -day)
        && X509_gmtime_adj(X509_getm_notAfter(certificate), 30 * day) && X509_set_pubkey(certificate, key)
        && X509_sign(certificate, key, EVP_sha256()) > 0
        && X509_digest(certificate, EVP_sha256(), connection->local_fingerprint, NULL)
        && SSL_use_certificate(connection->dtls, certificate) == 1 && SSL_use_PrivateKey(connection->dtls, key) == 1;
    X509_free(certificate);
    EVP_PKEY_free(key);
    return is_made;
}

// OpenSSL would wait a second before the first retransmission.
static unsigned next_timeout_us(SSL *dtls, unsigned previous_us) {
    (void)dtls;
    return previous_us == 0 ? 100000 : previous_us < 2000000 ? previous_us * 2 : previous_us;
}

bool mesh_dtls_create(mesh_rtc_connection *connection) {
    SSL_CTX *context = shared_context();
    connection->dtls = context ? SSL_new(context) : NULL;
    BIO *bio = connection->dtls ? make_bio(connection) : NULL;
    if (!bio) return false;
    SSL_set_bio(connection->dtls, bio, bio);
    SSL_set_app_data(connection->dtls, connection);
    SSL_set_mtu(connection->dtls, datagram_limit);
    DTLS_set_timer_cb(connection->dtls, next_timeout_us);
    return add_certificate(connection);
}

static void check(mesh_rtc_connection *connection, int result) {
    int error = SSL_get_error(connection->dtls, result);
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return;
    if (error == SSL_ERROR_ZERO_RETURN) {
        mesh_rtc_fail(connection, "the peer closed the connection");
        return;
    }
    // OpenSSL forbids further calls after a fatal error.
    connection->is_dtls_established = false;
    const char *reason = ERR_reason_error_string(ERR_peek_error());
    mesh_rtc_fail(connection, "DTLS failed: %s", reason ? reason : "no reason is known");
}

// Continues the handshake, and passes decrypted packets to SCTP.
static void advance(mesh_rtc_connection *connection) {
    ERR_clear_error();
    if (!connection->is_dtls_established) {
        int result = SSL_do_handshake(connection->dtls);
        if (result != 1) {
            check(connection, result);
            return;
        }
        connection->is_dtls_established = true;
        mesh_sctp_start(connection);
    }
    while (!connection->is_closed) {
        uint8_t packet[SSL3_RT_MAX_PLAIN_LENGTH];
        int count = SSL_read(connection->dtls, packet, sizeof packet);
        if (count <= 0) {
            check(connection, count);
            return;
        }
        LIB.usrsctp_conninput((void *)connection->number, packet, (size_t)count, 0);
        mesh_sctp_read(connection);
    }
}

void mesh_dtls_start(mesh_rtc_connection *connection) {
    if (connection->is_dtls_started || connection->is_closed || !connection->is_routed || !connection->has_remote) return;
    connection->is_dtls_started = true;
    advance(connection);
    for (size_t offset = 0, count; offset < connection->early_count; offset += sizeof count + count) {
        memcpy(&count, connection->early + offset, sizeof count);
        mesh_dtls_receive(connection, connection->early + offset + sizeof count, count);
    }
}

void mesh_dtls_receive(mesh_rtc_connection *connection, const uint8_t *bytes, size_t count) {
    if (connection->is_closed) return;
    mesh_rtc_note_traffic();
    if (connection->is_dtls_started) {
        connection->datagram = bytes;
        connection->datagram_count = count;
        advance(connection);
        connection->datagram_count = 0;
    } else if (sizeof count + count <= sizeof connection->early - connection->early_count) {
        memcpy(connection->early + connection->early_count, &count, sizeof count);
        memcpy(connection->early + connection->early_count + sizeof count, bytes, count);
        connection->early_count += sizeof count + count;
    }
}

void mesh_dtls_send(mesh_rtc_connection *connection, const void *bytes, size_t count) {
    if (!connection->is_dtls_established) return;
    mesh_rtc_note_traffic();
    ERR_clear_error();
    int result = SSL_write(connection->dtls, bytes, (int)count);
    if (result <= 0) check(connection, result);
}

void mesh_dtls_run_timer(mesh_rtc_connection *connection) {
    if (!connection->is_dtls_started || connection->is_dtls_established || connection->is_closed) return;
    ERR_clear_error();
    if (DTLSv1_handle_timeout(connection->dtls) < 0) mesh_rtc_fail(connection, "the peer does not answer the DTLS handshake");
}

void mesh_dtls_destroy(mesh_rtc_connection *connection) {
    if (connection->is_dtls_established) SSL_shutdown(connection->dtls);
    connection->is_dtls_established = false;
    SSL_free(connection->dtls);
    ERR_clear_error();
}

void mesh_rtc_fingerprint(const mesh_rtc_connection *connection, bool is_remote, uint8_t *hash) {
    memcpy(hash, is_remote ? connection->remote_fingerprint : connection->local_fingerprint, mesh_rtc_fingerprint_bytes);
}

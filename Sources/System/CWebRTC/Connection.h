// A connection, and the calls between its three layers.
#pragma once
#include <openssl/ssl.h>

#include "CWebRTC.h"
#include "Libraries.h"

enum {
    // The largest UDP payload that is sent; with its headers and TURN's it fits IPv6's minimum MTU of 1,280 bytes.
    datagram_limit = 1200,
    fingerprint_limit = 4,
};

struct mesh_rtc_connection {
    mesh_rtc_connection *next;
    // usrsctp's address for the connection. It is never reused, because usrsctp may send after a socket is closed.
    uintptr_t number;
    mesh_rtc_handler handler;
    void *owner;
    bool has_remote, is_routed, is_open, is_closed;

    void *agent;
    unsigned stream;
    bool has_address;

    SSL *dtls;
    bool is_dtls_started, is_dtls_established;
    uint8_t local_fingerprint[mesh_rtc_fingerprint_bytes], remote_fingerprint[mesh_rtc_fingerprint_bytes];
    uint8_t expected_fingerprints[fingerprint_limit][mesh_rtc_fingerprint_bytes];
    size_t expected_count;
    // The datagram that DTLS reads next.
    const uint8_t *datagram;
    size_t datagram_count;
    // The peer's first flight, if it arrives before the handshake can start; each datagram follows its length.
    uint8_t early[4096];
    size_t early_count;

    struct socket *sctp;
    uint16_t remote_port;
    // The parts of a message that has not arrived completely.
    uint8_t *partial;
    size_t partial_count;
};

void mesh_rtc_emit(mesh_rtc_connection *connection, mesh_rtc_event event, const void *bytes, size_t count);
// Reports the end of the connection, once.
void mesh_rtc_fail(mesh_rtc_connection *connection, const char *format, ...) __attribute__((format(printf, 2, 3)));
mesh_rtc_connection *mesh_rtc_find(uintptr_t number);
// Makes the timers precise for a while, because a packet may need an acknowledgement or a retransmission.
void mesh_rtc_note_traffic(void);

void mesh_ice_create(mesh_rtc_connection *connection, bool is_offerer, const char *ufrag, const char *password);
void mesh_ice_send(mesh_rtc_connection *connection, const void *bytes, size_t count);
void mesh_ice_destroy(mesh_rtc_connection *connection);

bool mesh_dtls_create(mesh_rtc_connection *connection);
// Starts the handshake if there is both a route and a remote description.
void mesh_dtls_start(mesh_rtc_connection *connection);
void mesh_dtls_receive(mesh_rtc_connection *connection, const uint8_t *bytes, size_t count);
void mesh_dtls_send(mesh_rtc_connection *connection, const void *bytes, size_t count);
void mesh_dtls_run_timer(mesh_rtc_connection *connection);
void mesh_dtls_destroy(mesh_rtc_connection *connection);

void mesh_sctp_initialize(void);
void mesh_sctp_start(mesh_rtc_connection *connection);
// Reports the messages and notifications that usrsctp has ready.
void mesh_sctp_read(mesh_rtc_connection *connection);
void mesh_sctp_destroy(mesh_rtc_connection *connection);

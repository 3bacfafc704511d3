// Two data channels that both sides agree on beforehand (RFC 8831), on SCTP over DTLS (RFC 8261), by usrsctp.
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "Connection.h"

enum { reliable_stream = 0, unreliable_stream = 1 };
// The payload protocol identifiers of RFC 8831, section 8.
enum { ppid_string = 51, ppid_binary = 53 };
// A DTLS record with AES-GCM adds 37 bytes, and usrsctp's MTU excludes SCTP's common header of 12.
enum { path_mtu = (datagram_limit - 37 - 12) & ~3 };

static int send_packet(void *address, void *bytes, size_t count, uint8_t tos, uint8_t dont_fragment) {
    (void)tos, (void)dont_fragment;
    mesh_rtc_connection *connection = mesh_rtc_find((uintptr_t)address);
    if (connection) mesh_dtls_send(connection, bytes, count);
    return 0;
}

void mesh_sctp_initialize(void) {
    // Port 0 opens no UDP socket for tunnelling.
    LIB.usrsctp_init_nothreads(0, send_packet, NULL);
    // DTLS authenticates the packets, and hides both the addresses and the ECN bits.
    LIB.usrsctp_sysctl_set_sctp_asconf_enable(0);
    LIB.usrsctp_sysctl_set_sctp_auth_enable(0);
    LIB.usrsctp_sysctl_set_sctp_ecn_enable(0);
    LIB.usrsctp_sysctl_set_sctp_delayed_sack_time_default(20);
}

#define SET(level, option, type, ...) \
    (LIB.usrsctp_setsockopt(connection->sctp, level, option, &(type){__VA_ARGS__}, sizeof(type)) == 0)

static bool configure(mesh_rtc_connection *connection) {
    return LIB.usrsctp_set_non_blocking(connection->sctp, 1) == 0
        // Closing aborts the association at once, because the layers below it end too.
        && SET(SOL_SOCKET, SO_LINGER, struct linger, .l_onoff = 1)
        && SET(SOL_SOCKET, SO_SNDBUF, int, 4 * mesh_rtc_message_limit)
        && SET(SOL_SOCKET, SO_RCVBUF, int, 4 * mesh_rtc_message_limit)
        && SET(IPPROTO_SCTP, SCTP_NODELAY, int, 1)
        && SET(IPPROTO_SCTP, SCTP_RECVRCVINFO, int, 1)
        && SET(IPPROTO_SCTP, SCTP_INITMSG, struct sctp_initmsg, .sinit_num_ostreams = 16, .sinit_max_instreams = 16)
        // The default minimum of 1 s would exceed the failure detector's timeouts.
        && SET(IPPROTO_SCTP, SCTP_RTOINFO, struct sctp_rtoinfo, .srto_initial = 500, .srto_max = 5000, .srto_min = 300)
        && SET(IPPROTO_SCTP, SCTP_PEER_ADDR_PARAMS, struct sctp_paddrparams, .spp_flags = SPP_PMTUD_DISABLE, .spp_pathmtu = path_mtu)
        && SET(IPPROTO_SCTP, SCTP_ENABLE_STREAM_RESET, struct sctp_assoc_value, .assoc_value = SCTP_ENABLE_RESET_STREAM_REQ)
        && SET(IPPROTO_SCTP, SCTP_EVENT, struct sctp_event, .se_type = SCTP_ASSOC_CHANGE, .se_on = 1)
        && SET(IPPROTO_SCTP, SCTP_EVENT, struct sctp_event, .se_type = SCTP_PARTIAL_DELIVERY_EVENT, .se_on = 1)
        && SET(IPPROTO_SCTP, SCTP_EVENT, struct sctp_event, .se_type = SCTP_STREAM_RESET_EVENT, .se_on = 1);
}

// RFC 8841, section 9.3: both sides initiate the association.
void mesh_sctp_start(mesh_rtc_connection *connection) {
    void *address = (void *)connection->number;
    struct sockaddr_conn local = {AF_CONN, htons(mesh_rtc_sctp_port), address};
    struct sockaddr_conn remote = {AF_CONN, htons(connection->remote_port), address};
    connection->sctp = LIB.usrsctp_socket(AF_CONN, SOCK_STREAM, IPPROTO_SCTP, NULL, NULL, 0, NULL);
    if (connection->sctp) LIB.usrsctp_register_address(address);
    bool is_started = connection->sctp && configure(connection)
        && LIB.usrsctp_bind(connection->sctp, (struct sockaddr *)&local, sizeof local) == 0
        && (LIB.usrsctp_connect(connection->sctp, (struct sockaddr *)&remote, sizeof remote) == 0 || errno == EINPROGRESS);
    if (!is_started) mesh_rtc_fail(connection, "SCTP cannot start: %s", strerror(errno));
}

static void take_notification(mesh_rtc_connection *connection, const uint8_t *bytes, size_t count) {
    // Every notification starts with its type.
    struct sctp_assoc_change change = {0};
    memcpy(&change, bytes, count < sizeof change ? count : sizeof change);
    if (change.sac_type == SCTP_PARTIAL_DELIVERY_EVENT) {
        // The sender has abandoned the message.
        connection->partial_count = 0;
    } else if (change.sac_type == SCTP_ASSOC_CHANGE && change.sac_state == SCTP_COMM_UP) {
        if (!connection->is_open) mesh_rtc_emit(connection, mesh_rtc_event_open, NULL, 0);
        connection->is_open = true;
    } else if (change.sac_type == SCTP_ASSOC_CHANGE || change.sac_type == SCTP_STREAM_RESET_EVENT) {
        // RFC 8831, section 6.7: a peer closes a channel by resetting its stream.
        mesh_rtc_fail(connection, connection->is_open ? "the peer closed the connection" : "the peer refused SCTP");
    }
}

static void take_data(mesh_rtc_connection *connection, const uint8_t *bytes, size_t count, struct sctp_rcvinfo info, bool is_last) {
    if (connection->partial_count + count > mesh_rtc_message_limit) {
        mesh_rtc_fail(connection, "the peer sent a message of more than %d bytes", mesh_rtc_message_limit);
        return;
    }
    if (!is_last || connection->partial_count > 0) {
        if (!connection->partial && !(connection->partial = malloc(mesh_rtc_message_limit))) {
            mesh_rtc_fail(connection, "there is no memory for a message");
            return;
        }
        memcpy(connection->partial + connection->partial_count, bytes, count);
        connection->partial_count += count;
        if (!is_last) return;
        bytes = connection->partial;
        count = connection->partial_count;
        connection->partial_count = 0;
    }
    // Other channels, their announcements and empty messages mean nothing here.
    uint32_t ppid = ntohl(info.rcv_ppid);
    if (info.rcv_sid > unreliable_stream || (ppid != ppid_binary && ppid != ppid_string)) return;
    bool is_reliable = info.rcv_sid == reliable_stream;
    mesh_rtc_emit(connection, is_reliable ? mesh_rtc_event_reliable_message : mesh_rtc_event_unreliable_message, bytes, count);
}

void mesh_sctp_read(mesh_rtc_connection *connection) {
    static uint8_t bytes[64 << 10];
    while (connection->sctp && !connection->is_closed) {
        struct sctp_rcvinfo info = {0};
        socklen_t info_size = sizeof info;
        unsigned info_type = 0;
        int flags = 0;
        ssize_t count = LIB.usrsctp_recvv(connection->sctp, bytes, sizeof bytes, NULL, NULL, &info, &info_size, &info_type, &flags);
        if (count < 0 && errno == EWOULDBLOCK) return;
        if (count <= 0) {
            bool is_orderly = count == 0 || errno == ECONNRESET;
            mesh_rtc_fail(connection, is_orderly ? "the peer closed the connection" : "SCTP failed: %s", strerror(errno));
        } else if (flags & MSG_NOTIFICATION) {
            take_notification(connection, bytes, (size_t)count);
        } else {
            take_data(connection, bytes, (size_t)count, info, flags & MSG_EOR);
        }
    }
}

bool mesh_rtc_send(mesh_rtc_connection *connection, bool is_reliable, const uint8_t *bytes, size_t count) {
    if (!connection->is_open || connection->is_closed) return false;
    struct sctp_sendv_spa options = {.sendv_flags = SCTP_SEND_SNDINFO_VALID, .sendv_sndinfo.snd_ppid = htonl(ppid_binary)};
    if (!is_reliable) {
        // Unordered, with no retransmission.
        options.sendv_flags |= SCTP_SEND_PRINFO_VALID;
        options.sendv_sndinfo.snd_sid = unreliable_stream;
        options.sendv_sndinfo.snd_flags = SCTP_UNORDERED;
        options.sendv_prinfo.pr_policy = SCTP_PR_SCTP_RTX;
    }
    // Without explicit record markers, usrsctp takes all of a message or none of it.
    if (LIB.usrsctp_sendv(connection->sctp, bytes, count, NULL, 0, &options, sizeof options, SCTP_SENDV_SPA, 0) >= 0) return true;
    if (errno != EWOULDBLOCK) mesh_rtc_fail(connection, "SCTP cannot send: %s", strerror(errno));
    return false;
}

void mesh_sctp_destroy(mesh_rtc_connection *connection) {
    free(connection->partial);
    if (!connection->sctp) return;
    LIB.usrsctp_close(connection->sctp);
    LIB.usrsctp_deregister_address((void *)connection->number);
    connection->sctp = NULL;
}

// ICE (RFC 8445) with trickling (RFC 8838) and consent checks (RFC 7675), by libnice.
#include <stdio.h>
#include <string.h>

#include "Connection.h"

// Data channels need one stream with one component.
enum { component = 1 };

static void on_candidate(void *agent, void *candidate, mesh_rtc_connection *connection) {
    char *line = LIB.nice_agent_generate_local_candidate_sdp(agent, candidate);
    if (line) mesh_rtc_emit(connection, mesh_rtc_event_candidate, line, strlen(line));
    LIB.g_free(line);
}

static void on_gathered(void *agent, unsigned stream, mesh_rtc_connection *connection) {
    (void)agent, (void)stream;
    mesh_rtc_emit(connection, mesh_rtc_event_gathered, NULL, 0);
}

static void on_pair(void *agent, unsigned stream, unsigned id, void *local, void *remote, mesh_rtc_connection *connection) {
    (void)agent, (void)stream, (void)id, (void)local, (void)remote;
    mesh_rtc_emit(connection, mesh_rtc_event_routed, NULL, 0);
}

// libnice is never told that the peer's candidates are complete: a browser that hides its addresses is found only
// when its checks arrive. The caller's timeout ends a search without result.
static void on_state(void *agent, unsigned stream, unsigned id, unsigned state, mesh_rtc_connection *connection) {
    (void)agent, (void)stream, (void)id;
    if (state == NICE_COMPONENT_STATE_FAILED && connection->is_routed) {
        mesh_rtc_fail(connection, "the peer stopped answering");
    } else if ((state == NICE_COMPONENT_STATE_CONNECTED || state == NICE_COMPONENT_STATE_READY) && !connection->is_routed) {
        connection->is_routed = true;
        mesh_dtls_start(connection);
    }
}

static void on_packet(void *agent, unsigned stream, unsigned id, unsigned count, char *bytes, void *connection) {
    (void)agent, (void)stream, (void)id;
    // RFC 7983, section 7: the first byte of a DTLS record is between 20 and 63.
    if (count > 0 && bytes[0] >= 20 && bytes[0] <= 63) mesh_dtls_receive(connection, (const uint8_t *)bytes, count);
}

// A null receiver would leave the sockets unread, and so miss the TURN server's reply to the release.
static void ignore_packet(void *agent, unsigned stream, unsigned id, unsigned count, char *bytes, void *data) {
    (void)agent, (void)stream, (void)id, (void)count, (void)bytes, (void)data;
}

void mesh_ice_create(mesh_rtc_connection *connection, bool is_offerer, const char *ufrag, const char *password) {
    int options = NICE_AGENT_OPTION_ICE_TRICKLE | NICE_AGENT_OPTION_CONSENT_FRESHNESS;
    void *agent = connection->agent = LIB.nice_agent_new_full(LIB.context, NICE_COMPATIBILITY_RFC5245, options);
    LIB.g_object_set(agent, "controlling-mode", (int)is_offerer, "upnp", 0, "ice-tcp", 0, NULL);
    LIB.g_signal_connect_data(agent, "new-candidate-full", (void (*)(void))on_candidate, connection, NULL, 0);
    LIB.g_signal_connect_data(agent, "candidate-gathering-done", (void (*)(void))on_gathered, connection, NULL, 0);
    LIB.g_signal_connect_data(agent, "component-state-changed", (void (*)(void))on_state, connection, NULL, 0);
    LIB.g_signal_connect_data(agent, "new-selected-pair-full", (void (*)(void))on_pair, connection, NULL, 0);
    connection->stream = LIB.nice_agent_add_stream(agent, 1);
    // libnice's own credentials come from a generator that is not cryptographic.
    LIB.nice_agent_set_local_credentials(agent, connection->stream, ufrag, password);
    LIB.nice_agent_attach_recv(agent, connection->stream, component, LIB.context, on_packet, connection);
}

bool mesh_rtc_add_address(mesh_rtc_connection *connection, const char *address) {
    NiceAddress parsed = {0};
    connection->has_address = true;
    return LIB.nice_address_set_from_string(&parsed, address) && LIB.nice_agent_add_local_address(connection->agent, &parsed);
}

void mesh_rtc_set_ports(mesh_rtc_connection *connection, uint16_t first, uint16_t last) {
    LIB.nice_agent_set_port_range(connection->agent, connection->stream, component, first, last);
}

void mesh_rtc_set_stun(mesh_rtc_connection *connection, const char *host, uint16_t port) {
    LIB.g_object_set(connection->agent, "stun-server", host, "stun-server-port", (unsigned)port, NULL);
}

bool mesh_rtc_add_turn(
    mesh_rtc_connection *connection, const char *host, uint16_t port, bool is_tcp, const char *user, const char *password) {
    int type = is_tcp ? NICE_RELAY_TYPE_TURN_TCP : NICE_RELAY_TYPE_TURN_UDP;
    return LIB.nice_agent_set_relay_info(connection->agent, connection->stream, component, host, port, user, password, type);
}

bool mesh_rtc_gather(mesh_rtc_connection *connection) {
    if (!connection->has_address) {
        // libnice leaves out the loopback address, even on a machine without another.
        void *addresses = LIB.nice_interfaces_get_local_ips(0);
        if (!addresses) mesh_rtc_add_address(connection, "127.0.0.1");
        LIB.g_list_free_full(addresses, LIB.g_free);
    }
    return LIB.nice_agent_gather_candidates(connection->agent, connection->stream);
}

bool mesh_rtc_add_candidate(mesh_rtc_connection *connection, const char *line) {
    GSList list = {LIB.nice_agent_parse_remote_candidate_sdp(connection->agent, connection->stream, line), NULL};
    if (!list.data) return false;
    int count = LIB.nice_agent_set_remote_candidates(connection->agent, connection->stream, component, &list);
    LIB.nice_candidate_free(list.data);
    return count == 1;
}

bool mesh_rtc_selected(mesh_rtc_connection *connection, bool is_remote, char *line, size_t capacity) {
    void *local, *remote;
    if (!LIB.nice_agent_get_selected_pair(connection->agent, connection->stream, component, &local, &remote)) return false;
    char *text = LIB.nice_agent_generate_local_candidate_sdp(connection->agent, is_remote ? remote : local);
    if (!text) return false;
    snprintf(line, capacity, "%s", text);
    LIB.g_free(text);
    return true;
}

// A datagram that cannot be sent counts as lost; DTLS and SCTP retransmit.
void mesh_ice_send(mesh_rtc_connection *connection, const void *bytes, size_t count) {
    LIB.nice_agent_send(connection->agent, connection->stream, component, (unsigned)count, bytes);
}

static void on_closed(void *agent, void *result, void *data) {
    (void)result, (void)data;
    LIB.g_object_unref(agent);
}

void mesh_ice_destroy(mesh_rtc_connection *connection) {
    LIB.g_signal_handlers_disconnect_matched(connection->agent, G_SIGNAL_MATCH_DATA, 0, 0, NULL, NULL, connection);
    LIB.nice_agent_attach_recv(connection->agent, connection->stream, component, LIB.context, ignore_packet, NULL);
    LIB.nice_agent_close_async(connection->agent, on_closed, NULL);
}

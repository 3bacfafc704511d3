// The life of a connection, and the loop that serves all of them.
#include "Connection.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

// usrsctp does not say when its next timer is due, so it is polled: often after a packet, and rarely otherwise.
enum { busy_tick_ms = 10, idle_tick_ms = 100, busy_ms = 50, cleanup_ms = 2000 };

static mesh_rtc_connection *connections;
static int64_t last_traffic_ms, last_tick_ms;

static int64_t now_ms(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

void mesh_rtc_note_traffic(void) { last_traffic_ms = now_ms(); }

mesh_rtc_connection *mesh_rtc_find(uintptr_t number) {
    mesh_rtc_connection *connection = connections;
    while (connection && connection->number != number) connection = connection->next;
    return connection;
}

void mesh_rtc_emit(mesh_rtc_connection *connection, mesh_rtc_event event, const void *bytes, size_t count) {
    if (!connection->is_closed) connection->handler(connection->owner, event, count ? bytes : "", count);
}

void mesh_rtc_fail(mesh_rtc_connection *connection, const char *format, ...) {
    char reason[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(reason, sizeof reason, format, arguments);
    va_end(arguments);
    mesh_rtc_emit(connection, mesh_rtc_event_closed, reason, strlen(reason));
    connection->is_closed = true;
}

mesh_rtc_connection *mesh_rtc_create(
    bool is_offerer, const char *ufrag, const char *password, mesh_rtc_handler handler, void *owner) {
    static uintptr_t last_number;
    mesh_rtc_connection *connection = calloc(1, sizeof *connection);
    if (!connection) return NULL;
    connection->number = ++last_number;
    connection->handler = handler;
    connection->owner = owner;
    if (!mesh_dtls_create(connection)) {
        mesh_dtls_destroy(connection);
        free(connection);
        return NULL;
    }
    mesh_ice_create(connection, is_offerer, ufrag, password);
    connection->next = connections;
    connections = connection;
    return connection;
}

void mesh_rtc_set_remote(
    mesh_rtc_connection *connection, const char *ufrag, const char *password, const uint8_t *fingerprints, size_t count,
    bool is_dtls_client, uint16_t sctp_port) {
    if (connection->has_remote) return;
    connection->has_remote = true;
    connection->expected_count = count < fingerprint_limit ? count : fingerprint_limit;
    memcpy(connection->expected_fingerprints, fingerprints, connection->expected_count * mesh_rtc_fingerprint_bytes);
    connection->remote_port = sctp_port;
    if (is_dtls_client) {
        SSL_set_connect_state(connection->dtls);
    } else {
        SSL_set_accept_state(connection->dtls);
    }
    LIB.nice_agent_set_remote_credentials(connection->agent, connection->stream, ufrag, password);
    mesh_dtls_start(connection);
}

void mesh_rtc_destroy(mesh_rtc_connection *connection) {
    connection->is_closed = true;
    // From the top down, so that each layer can still send its last packet.
    mesh_sctp_destroy(connection);
    mesh_dtls_destroy(connection);
    mesh_ice_destroy(connection);
    mesh_rtc_connection **place = &connections;
    while (*place != connection) place = &(*place)->next;
    *place = connection->next;
    free(connection);
    mesh_rtc_note_traffic();
}

static int do_nothing(void *unused) {
    (void)unused;
    return 0;
}

static void run_timers(void) {
    int64_t now = now_ms(), elapsed = now - last_tick_ms;
    if (elapsed < busy_tick_ms) return;
    last_tick_ms = now;
    LIB.usrsctp_handle_timers((uint32_t)(elapsed < cleanup_ms ? elapsed : cleanup_ms));
    for (mesh_rtc_connection *connection = connections; connection; connection = connection->next) {
        mesh_dtls_run_timer(connection);
        mesh_sctp_read(connection);
    }
}

void mesh_rtc_serve(void) {
    static bool is_thread_default;
    if (!is_thread_default) {
        // libnice completes name lookups and its own shutdown in the thread's default context.
        LIB.g_main_context_push_thread_default(LIB.context);
        is_thread_default = true;
    }
    int64_t quiet_ms = now_ms() - last_traffic_ms;
    int tick = quiet_ms < busy_ms ? busy_tick_ms : connections || quiet_ms < cleanup_ms ? idle_tick_ms : -1;
    void *timeout = tick > 0 ? LIB.g_timeout_source_new((unsigned)tick) : NULL;
    if (timeout) {
        LIB.g_source_set_callback(timeout, do_nothing, NULL, NULL);
        LIB.g_source_attach(timeout, LIB.context);
    }
    LIB.g_main_context_iteration(LIB.context, 1);
    if (timeout) {
        LIB.g_source_destroy(timeout);
        LIB.g_source_unref(timeout);
    }
    run_timers();
}

void mesh_rtc_wake(void) { LIB.g_main_context_wakeup(LIB.context); }

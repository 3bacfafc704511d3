// WebRTC data channels (RFC 8831): SCTP (usrsctp) over DTLS 1.2 (OpenSSL) over ICE (libnice).
//
// libnice and usrsctp are loaded at run time, so a build needs neither. Except for mesh_rtc_load and mesh_rtc_wake,
// all functions must be called on one thread for the whole process, because usrsctp's timers are global.
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#pragma clang assume_nonnull begin

enum {
    mesh_rtc_fingerprint_bytes = 32,
    // The largest message that a peer may send.
    mesh_rtc_message_limit = 256 << 10,
    mesh_rtc_sctp_port = 5000,
};

typedef enum __attribute__((enum_extensibility(closed))) {
    // The bytes are a local candidate, as an SDP attribute line.
    mesh_rtc_event_candidate,
    mesh_rtc_event_gathered,
    // ICE has selected a pair of candidates, or a better one.
    mesh_rtc_event_routed,
    mesh_rtc_event_open,
    // The bytes are a message on stream 0 or on stream 1.
    mesh_rtc_event_reliable_message,
    mesh_rtc_event_unreliable_message,
    // The bytes are the reason; no event follows.
    mesh_rtc_event_closed,
} mesh_rtc_event;

typedef struct mesh_rtc_connection mesh_rtc_connection;

// A handler must not call any function of this header.
typedef void (*mesh_rtc_handler)(void *owner, mesh_rtc_event event, const uint8_t *bytes, size_t count);

// Loads both libraries by their file names; call it until it succeeds, and never concurrently.
// Returns 0, or 1 if libnice failed and 2 if usrsctp did, with the loader's message in `reason`.
int mesh_rtc_load(const char *nice, const char *sctp, char *reason, size_t capacity);

// Waits for packets, a timer or a wakeup, and serves all connections.
void mesh_rtc_serve(void);

// Interrupts mesh_rtc_serve from any thread.
void mesh_rtc_wake(void);

// Creates a connection with a new certificate; NULL if OpenSSL cannot make one.
mesh_rtc_connection *_Nullable mesh_rtc_create(
    bool is_offerer, const char *ufrag, const char *password, mesh_rtc_handler handler, void *owner);

// Tells the peer, releases the TURN allocations, and frees the connection.
void mesh_rtc_destroy(mesh_rtc_connection *connection);

// These four configure the gathering, and so precede it.
bool mesh_rtc_add_address(mesh_rtc_connection *connection, const char *address);
void mesh_rtc_set_ports(mesh_rtc_connection *connection, uint16_t first, uint16_t last);
void mesh_rtc_set_stun(mesh_rtc_connection *connection, const char *host, uint16_t port);
bool mesh_rtc_add_turn(
    mesh_rtc_connection *connection, const char *host, uint16_t port, bool is_tcp, const char *user, const char *password);

// Starts to gather candidates; false if no local port can be bound.
bool mesh_rtc_gather(mesh_rtc_connection *connection);

// Takes what the peer's description says; `fingerprints` holds `count` SHA-256 hashes, of which one must match.
void mesh_rtc_set_remote(
    mesh_rtc_connection *connection, const char *ufrag, const char *password, const uint8_t *fingerprints, size_t count,
    bool is_dtls_client, uint16_t sctp_port);

// Adds a remote candidate, given as an SDP attribute line; false if libnice cannot use it.
bool mesh_rtc_add_candidate(mesh_rtc_connection *connection, const char *line);

// Sends a message of at least one byte; false if the send buffer has no room for it, or the connection is not open.
bool mesh_rtc_send(mesh_rtc_connection *connection, bool is_reliable, const uint8_t *bytes, size_t count);

// Copies the SHA-256 hash of this side's certificate, or of the one that the peer presented.
void mesh_rtc_fingerprint(const mesh_rtc_connection *connection, bool is_remote, uint8_t *hash);

// Copies one candidate of the selected pair, as an SDP attribute line; false if there is no pair.
bool mesh_rtc_selected(mesh_rtc_connection *connection, bool is_remote, char *line, size_t capacity);

#pragma clang assume_nonnull end

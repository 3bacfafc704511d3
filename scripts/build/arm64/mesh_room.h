// The node of a browser tab, as a C library. It is a state machine that does nothing but answer mesh_room_step.
//
// The host supplies the time, links, storage and cryptography. Use the library from one thread at a time.
#ifndef MESH_ROOM_H
#define MESH_ROOM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct mesh_room mesh_room;

// Creates a node that has not started. Without services, it has only channels.
mesh_room *mesh_room_create(bool has_services);

// Delivers one input, and returns the output, which is valid until the next call for this node.
//
// Both are CBOR. An input is [wall-clock time, monotonic time, [item, ...]], with the times in microseconds.
// An output is [monotonic time of the next call or null, [item, ...]]. An item is a list that begins with its name.
// Malformed input gives the item "failed".
const uint8_t *mesh_room_step(mesh_room *room, const uint8_t *input, size_t input_size, size_t *output_size);

void mesh_room_destroy(mesh_room *room);

#ifdef __cplusplus
}
#endif

#endif

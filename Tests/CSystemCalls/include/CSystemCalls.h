#ifndef C_SYSTEM_CALLS_H
#define C_SYSTEM_CALLS_H

/// The calls of the system that a real node makes. Addresses are one number: the IPv4 address, then 16 bits of port.
enum system_call {
    system_socket,         // is it for datagrams
    system_bind,           // socket, address
    system_listen,         // socket
    system_own_place,      // socket; returns its address
    system_accept,         // socket, place for the caller's address
    system_connect,        // socket, address
    system_pending_error,  // socket
    system_send,           // socket, bytes, count
    system_send_to,        // socket, bytes, count, address
    system_receive_from,   // socket, bytes, room, place for the sender's address
    system_read,           // socket or file, bytes, room
    system_shutdown,       // socket
    system_close,          // descriptor
    system_watch,          // returns a descriptor for system_control and system_wait
    system_control,        // watch, operation, descriptor, events, mark
    system_wait,           // watch, events, their limit, milliseconds
    system_counter,        // returns a descriptor for system_raise and system_quiet
    system_raise,          // counter
    system_quiet,          // counter
    system_make_folder,    // path
    system_open,           // folder or -1, path, flags
    system_write_at,       // file, bytes, count, offset
    system_read_at,        // file, bytes, room, offset
    system_sync,           // file or folder
    system_resize,         // file, size
    system_reserve,        // file, size
    system_size,           // file
    system_size_of,        // folder, name
    system_remove,         // folder or -1, name
    system_rename,         // folder or -1, name, new name
    system_name,           // folder, number, 256 bytes for the name; returns 0 behind the last one
};

/// The descriptors of the simulated system begin here, above all real ones.
enum { first_simulated_descriptor = 1 << 24 };

/// Answers a call: the result, or a negative number of an error.
typedef long (*system_answer)(enum system_call call, long first, long second, long third, long fourth, long fifth);

/// Lets a function answer the calls of threads that belong to a simulated node, and all calls on its descriptors.
void system_calls_attach(system_answer _Nonnull answer);

#endif

#ifndef C_SYSTEM_CALLS_H
#define C_SYSTEM_CALLS_H

/// The system calls that a real node makes, with their arguments.
///
/// An address is encoded as one number: the IPv4 address followed by a 16-bit port.
enum system_call {
    system_socket,         // whether it is a datagram socket
    system_bind,           // socket, address
    system_listen,         // socket
    system_own_place,      // socket; returns its address
    system_accept,         // socket, pointer to receive the peer's address
    system_connect,        // socket, address
    system_pending_error,  // socket
    system_send,           // socket, bytes, count
    system_send_to,        // socket, bytes, count, address
    system_receive_from,   // socket, buffer, capacity, pointer to receive the sender's address
    system_read,           // socket or file, buffer, capacity
    system_shutdown,       // socket
    system_close,          // descriptor
    system_watch,          // returns an epoll descriptor for system_control and system_wait
    system_control,        // epoll descriptor, operation, descriptor, events, user data
    system_wait,           // epoll descriptor, event buffer, capacity, timeout in milliseconds
    system_counter,        // returns an eventfd for system_raise and system_quiet
    system_raise,          // eventfd
    system_quiet,          // eventfd
    system_make_folder,    // path
    system_open,           // folder or -1, path, flags
    system_write_at,       // file, bytes, count, offset
    system_read_at,        // file, buffer, capacity, offset
    system_sync,           // file or folder
    system_resize,         // file, size
    system_reserve,        // file, size
    system_size,           // file
    system_size_of,        // folder, name
    system_remove,         // folder or -1, name
    system_rename,         // folder or -1, name, new name
    system_name,           // folder, index, 256-byte name buffer; returns 0 after the last entry
};

/// The first simulated descriptor, which is higher than all real ones.
enum { first_simulated_descriptor = 1 << 24 };

/// Handles a system call and returns its result, or a negated errno value.
typedef long (*system_answer)(enum system_call call, long first, long second, long third, long fourth, long fifth);

/// Installs the handler for calls from simulated nodes' threads and for all calls on simulated descriptors.
void system_calls_attach(system_answer _Nonnull answer);

#endif

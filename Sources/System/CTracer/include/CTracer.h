// What the tracer of virtual hosts cannot do in Swift. Except on Linux for x86-64, every function fails with ENOSYS.
#ifndef CTRACER_H
#define CTRACER_H

/// Makes a system call, and returns its result or the negated error number.
long mesh_system_call(long number, long a, long b, long c, long d, long e, long f);

/// Starts this executable in a session of its own, with one argument and with `socket` as its descriptor 3.
long mesh_spawn_self(const char *argument, long socket);

/// Starts a program with the files and the network of the process that a `pidfd` names, in a process group of its own.
///
/// The other arguments are the addresses of its arguments, of its variables, and of its three standard streams.
long mesh_spawn_within(long process, long arguments, long variables, long streams);

/// Makes `exit` shut a socket down, and wait for the child that then ends.
void mesh_await_at_exit(long child, long socket);

/// Passes a descriptor through a Unix socket.
long mesh_send_descriptor(long socket, long descriptor);
long mesh_receive_descriptor(long socket);

/// Executes `cpuid`, and writes its four results of 32 bits to an address.
long mesh_cpuid(long leaf, long subleaf, long registers);

/// Makes the calling thread trap `rdtsc` and `cpuid` until it first uses one, or ends that. A child would inherit it.
void mesh_set_traps(long are_on);

/// Makes `SIGALRM` interrupt the blocking calls of this process, and do nothing else.
void mesh_catch_alarms(void);

/// Copies the vDSO that traced programs get into a page.
void mesh_write_vdso(long page);

/// `memcmp` for addresses; it works on every platform.
static inline long mesh_compare_memory(long first, long second, long count) {
    return __builtin_memcmp((const void *)first, (const void *)second, count);
}

#endif

// Intercepts socket and file calls so that real nodes can run on a simulated operating system.
//
// These functions interpose on those of the C library for the whole process, so a node's code runs unmodified. The
// simulation handles calls from a simulated node's thread and all calls on simulated descriptors. All other calls go to
// the real system.

#if defined(__linux__)
#define OPENSSL_SUPPRESS_DEPRECATED
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <openssl/rand.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "CNodeThread.h"
#include "CSystemCalls.h"

static system_answer answer;

// TLS keys are also derived from the seed: a node whose inputs are replayed must decrypt the original traffic.
static int draw(unsigned char *bytes, int count) { return syscall(SYS_getrandom, bytes, (long)count, 0L) == count; }
static int is_seeded(void) { return 1; }

void system_calls_attach(system_answer given) {
    static const RAND_METHOD method = {.bytes = draw, .pseudorand = draw, .status = is_seeded};
    if (!RAND_set_rand_method(&method)) abort();
    answer = given;
}

static void *original(const char *name) {
    void *next = (void *)-1L;  // RTLD_NEXT, which is declared only with _GNU_SOURCE
    void *place = dlsym(next, name);
    if (!place) abort();
    return place;
}

#define ORIGINAL(name) \
    ({ \
        static __typeof__(&name) place; \
        if (!place) place = (__typeof__(&name))original(#name); \
        place; \
    })

static int is_node(void) { return answer && node_thread()->process; }
static int is_simulated(int descriptor) { return answer && descriptor >= first_simulated_descriptor; }

static long ask(enum system_call call, long a, long b, long c, long d, long e) {
    long result = answer(call, a, b, c, d, e);
    if (result >= 0) return result;
    errno = (int)-result;
    return -1;
}

// Addresses.

static long number(const struct sockaddr *address) {
    const struct sockaddr_in *place = (const struct sockaddr_in *)address;
    return (long)ntohl(place->sin_addr.s_addr) << 16 | ntohs(place->sin_port);
}

static void put(long number, struct sockaddr *address, socklen_t *length) {
    if (!address) return;
    struct sockaddr_in place = {.sin_family = AF_INET, .sin_port = htons(number & 0xffff)};
    place.sin_addr.s_addr = htonl((uint32_t)(number >> 16));
    memcpy(address, &place, sizeof place);
    *length = sizeof place;
}

// Sockets.

int socket(int family, int type, int protocol) {
    if (!is_node()) return ORIGINAL(socket)(family, type, protocol);
    return (int)ask(system_socket, (type & 0xf) == SOCK_DGRAM, 0, 0, 0, 0);
}

int bind(int s, const struct sockaddr *address, socklen_t length) {
    if (!is_simulated(s)) return ORIGINAL(bind)(s, address, length);
    return (int)ask(system_bind, s, number(address), 0, 0, 0);
}

int listen(int s, int backlog) {
    if (!is_simulated(s)) return ORIGINAL(listen)(s, backlog);
    return (int)ask(system_listen, s, 0, 0, 0, 0);
}

int getsockname(int s, struct sockaddr *address, socklen_t *length) {
    if (!is_simulated(s)) return ORIGINAL(getsockname)(s, address, length);
    long place = ask(system_own_place, s, 0, 0, 0, 0);
    if (place < 0) return -1;
    put(place, address, length);
    return 0;
}

int accept4(int s, struct sockaddr *address, socklen_t *length, int flags) {
    if (!is_simulated(s)) return ORIGINAL(accept4)(s, address, length, flags);
    long place = 0;
    int accepted = (int)ask(system_accept, s, (long)&place, 0, 0, 0);
    if (accepted >= 0) put(place, address, length);
    return accepted;
}

int connect(int s, const struct sockaddr *address, socklen_t length) {
    if (!is_simulated(s)) return ORIGINAL(connect)(s, address, length);
    return (int)ask(system_connect, s, number(address), 0, 0, 0);
}

int setsockopt(int s, int level, int option, const void *value, socklen_t length) {
    if (!is_simulated(s)) return ORIGINAL(setsockopt)(s, level, option, value, length);
    return 0;
}

int getsockopt(int s, int level, int option, void *value, socklen_t *length) {
    if (!is_simulated(s)) return ORIGINAL(getsockopt)(s, level, option, value, length);
    *(int *)value = (int)ask(system_pending_error, s, 0, 0, 0, 0);
    return 0;
}

ssize_t send(int s, const void *bytes, size_t count, int flags) {
    if (!is_simulated(s)) return ORIGINAL(send)(s, bytes, count, flags);
    return ask(system_send, s, (long)bytes, (long)count, 0, 0);
}

ssize_t sendto(int s, const void *bytes, size_t count, int flags, const struct sockaddr *address, socklen_t length) {
    if (!is_simulated(s)) return ORIGINAL(sendto)(s, bytes, count, flags, address, length);
    return ask(system_send_to, s, (long)bytes, (long)count, number(address), 0);
}

ssize_t recvfrom(int s, void *bytes, size_t room, int flags, struct sockaddr *address, socklen_t *length) {
    if (!is_simulated(s)) return ORIGINAL(recvfrom)(s, bytes, room, flags, address, length);
    long place = 0;
    long count = ask(system_receive_from, s, (long)bytes, (long)room, (long)&place, 0);
    if (count >= 0) put(place, address, length);
    return count;
}

int shutdown(int s, int how) {
    if (!is_simulated(s)) return ORIGINAL(shutdown)(s, how);
    return (int)ask(system_shutdown, s, 0, 0, 0, 0);
}

ssize_t read(int descriptor, void *bytes, size_t room) {
    if (!is_simulated(descriptor)) return ORIGINAL(read)(descriptor, bytes, room);
    return ask(system_read, descriptor, (long)bytes, (long)room, 0, 0);
}

int close(int descriptor) {
    if (!is_simulated(descriptor)) return ORIGINAL(close)(descriptor);
    return (int)ask(system_close, descriptor, 0, 0, 0, 0);
}

// epoll and eventfd.

int epoll_create1(int flags) {
    if (!is_node()) return ORIGINAL(epoll_create1)(flags);
    return (int)ask(system_watch, 0, 0, 0, 0, 0);
}

int epoll_ctl(int watch, int operation, int descriptor, struct epoll_event *event) {
    if (!is_simulated(watch)) return ORIGINAL(epoll_ctl)(watch, operation, descriptor, event);
    long events = event ? event->events : 0, mark = event ? (long)event->data.u64 : 0;
    return (int)ask(system_control, watch, operation, descriptor, events, mark);
}

int epoll_wait(int watch, struct epoll_event *events, int limit, int milliseconds) {
    if (!is_simulated(watch)) return ORIGINAL(epoll_wait)(watch, events, limit, milliseconds);
    return (int)ask(system_wait, watch, (long)events, limit, milliseconds, 0);
}

int eventfd(unsigned int count, int flags) {
    if (!is_node()) return ORIGINAL(eventfd)(count, flags);
    return (int)ask(system_counter, 0, 0, 0, 0, 0);
}

int eventfd_write(int counter, eventfd_t value) {
    if (!is_simulated(counter)) return ORIGINAL(eventfd_write)(counter, value);
    return (int)ask(system_raise, counter, 0, 0, 0, 0);
}

int eventfd_read(int counter, eventfd_t *value) {
    if (!is_simulated(counter)) return ORIGINAL(eventfd_read)(counter, value);
    return (int)ask(system_quiet, counter, 0, 0, 0, 0);
}

// Files.

int mkdir(const char *path, mode_t mode) {
    if (!is_node()) return ORIGINAL(mkdir)(path, mode);
    return (int)ask(system_make_folder, (long)path, 0, 0, 0, 0);
}

int open(const char *path, int flags, ...) {
    va_list list;
    va_start(list, flags);
    mode_t mode = flags & O_CREAT ? va_arg(list, mode_t) : 0;
    va_end(list);
    if (!is_node()) return ORIGINAL(open)(path, flags, mode);
    return (int)ask(system_open, -1, (long)path, flags, 0, 0);
}

int openat(int folder, const char *path, int flags, ...) {
    va_list list;
    va_start(list, flags);
    mode_t mode = flags & O_CREAT ? va_arg(list, mode_t) : 0;
    va_end(list);
    if (!is_simulated(folder)) return ORIGINAL(openat)(folder, path, flags, mode);
    return (int)ask(system_open, folder, (long)path, flags, 0, 0);
}

ssize_t pwrite(int file, const void *bytes, size_t count, off_t offset) {
    if (!is_simulated(file)) return ORIGINAL(pwrite)(file, bytes, count, offset);
    return ask(system_write_at, file, (long)bytes, (long)count, offset, 0);
}

ssize_t pread(int file, void *bytes, size_t room, off_t offset) {
    if (!is_simulated(file)) return ORIGINAL(pread)(file, bytes, room, offset);
    return ask(system_read_at, file, (long)bytes, (long)room, offset, 0);
}

int fsync(int file) {
    if (!is_simulated(file)) return ORIGINAL(fsync)(file);
    return (int)ask(system_sync, file, 0, 0, 0, 0);
}

int fdatasync(int file) {
    if (!is_simulated(file)) return ORIGINAL(fdatasync)(file);
    return (int)ask(system_sync, file, 0, 0, 0, 0);
}

int ftruncate(int file, off_t size) {
    if (!is_simulated(file)) return ORIGINAL(ftruncate)(file, size);
    return (int)ask(system_resize, file, size, 0, 0, 0);
}

int posix_fallocate(int file, off_t offset, off_t count) {
    if (!is_simulated(file)) return ORIGINAL(posix_fallocate)(file, offset, count);
    return (int)-answer(system_reserve, file, offset + count, 0, 0, 0);
}

int posix_fadvise(int file, off_t offset, off_t count, int advice) {
    return is_simulated(file) ? 0 : ORIGINAL(posix_fadvise)(file, offset, count, advice);
}

// Simulated files do not support holes; failing here keeps callers from trying to create them.
off_t lseek(int file, off_t offset, int whence) {
    if (!is_simulated(file)) return ORIGINAL(lseek)(file, offset, whence);
    errno = EINVAL;
    return -1;
}

// A node writes its process ID to a file, whose length must be the same in every run.
pid_t getpid(void) { return is_node() ? 1 : ORIGINAL(getpid)(); }

// Only one process at a time uses a simulated folder.
int flock(int file, int operation) { return is_simulated(file) ? 0 : ORIGINAL(flock)(file, operation); }

static int fill(long size, struct stat *status) {
    if (size < 0) return -1;
    memset(status, 0, sizeof *status);
    status->st_size = size;
    status->st_mode = S_IFREG | 0600;
    return 0;
}

int fstat(int file, struct stat *status) {
    if (!is_simulated(file)) return ORIGINAL(fstat)(file, status);
    return fill(ask(system_size, file, 0, 0, 0, 0), status);
}

int fstatat(int folder, const char *path, struct stat *status, int flags) {
    if (folder == AT_FDCWD && is_node()) return fill(ask(system_size_of, -1, (long)path, 0, 0, 0), status);
    if (!is_simulated(folder)) return ORIGINAL(fstatat)(folder, path, status, flags);
    return fill(ask(system_size_of, folder, (long)path, 0, 0, 0), status);
}

int unlink(const char *path) {
    if (!is_node()) return ORIGINAL(unlink)(path);
    return (int)ask(system_remove, -1, (long)path, 0, 0, 0);
}

int unlinkat(int folder, const char *path, int flags) {
    if (!is_simulated(folder)) return ORIGINAL(unlinkat)(folder, path, flags);
    return (int)ask(system_remove, folder, (long)path, 0, 0, 0);
}

int rename(const char *path, const char *other) {
    if (!is_node()) return ORIGINAL(rename)(path, other);
    return (int)ask(system_rename, -1, (long)path, (long)other, 0, 0);
}

int renameat(int folder, const char *path, int target, const char *other) {
    if (!is_simulated(folder)) return ORIGINAL(renameat)(folder, path, target, other);
    return (int)ask(system_rename, folder, (long)path, (long)other, 0, 0);
}

// Directory listings.

struct names {
    int folder;
    long next;
    struct dirent entry;
};

DIR *fdopendir(int folder) {
    if (!is_simulated(folder)) return ORIGINAL(fdopendir)(folder);
    struct names *names = calloc(1, sizeof *names);
    names->folder = folder;
    return (DIR *)names;
}

struct dirent *readdir(DIR *stream) {
    if (!is_node()) return ORIGINAL(readdir)(stream);
    struct names *names = (struct names *)stream;
    long found = ask(system_name, names->folder, names->next++, (long)names->entry.d_name, 0, 0);
    return found > 0 ? &names->entry : NULL;
}

int closedir(DIR *stream) {
    if (!is_node()) return ORIGINAL(closedir)(stream);
    struct names *names = (struct names *)stream;
    close(names->folder);
    free(names);
    return 0;
}
#endif

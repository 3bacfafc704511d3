// The Linux APIs that a node's event loop needs and that Swift's Glibc module omits.
#include <sys/epoll.h>
#include <sys/eventfd.h>
// Declared under _GNU_SOURCE only.
struct sockaddr;
extern int accept4(int socket, struct sockaddr *address, unsigned int *length, int flags);

// Swift cannot call C variadic functions such as prctl.
#include <signal.h>
#include <sys/prctl.h>
static inline int mesh_end_with_parent(void) { return prctl(PR_SET_PDEATHSIG, SIGKILL); }

#include <linux/falloc.h>
#include <linux/fs.h>
extern int fallocate(int file, int mode, long offset, long count);

// The time in seconds at which a file was created; 0 if its file system does not say.
#include <linux/stat.h>
#include <sys/syscall.h>
static inline long mesh_birth_time(int folder, const char *path) {
    extern long syscall(long number, ...);
    struct statx status;
    if (syscall(SYS_statx, folder, path, 0, STATX_BTIME, &status) != 0) return 0;
    return status.stx_mask & STATX_BTIME ? status.stx_btime.tv_sec : 0;
}

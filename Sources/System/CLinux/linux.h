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

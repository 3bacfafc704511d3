#define _GNU_SOURCE
#include "CTracer.h"

#if defined(__linux__) && defined(__x86_64__)
#include <cpuid.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

long mesh_system_call(long number, long a, long b, long c, long d, long e, long f) {
    long result = syscall(number, a, b, c, d, e, f);
    return result == -1 ? -errno : result;
}

long mesh_spawn_self(const char *argument, long socket) {
    mesh_set_traps(0);
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, socket, 3);
    posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&actions, 1, "/dev/null", O_WRONLY, 0);
    sigset_t all, none;
    sigfillset(&all);
    sigemptyset(&none);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSID);
    char *arguments[] = {"mesh", (char *)argument, NULL};
    pid_t child;
    int error = posix_spawn(&child, "/proc/self/exe", &actions, &attributes, arguments, environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    return error ? -error : child;
}

long mesh_spawn_within(long process, long arguments, long variables, long streams) {
    sigset_t all, none, before;
    sigfillset(&all);
    sigemptyset(&none);
    // The child shares this memory, so no handler of mesh may run in it.
    pthread_sigmask(SIG_SETMASK, &all, &before);
    volatile int error = 0;
    pid_t child = vfork();
    if (child == 0) {
        for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
        for (int index = 0; index < 3; index++) dup2(((long *)streams)[index], index);
        setpgid(0, 0);
        // Root may have made the namespaces without one of users.
        int spaces = CLONE_NEWNS | CLONE_NEWNET;
        if (setns(process, spaces | CLONE_NEWUSER) == 0 || setns(process, spaces) == 0) {
            sigprocmask(SIG_SETMASK, &none, NULL);
            execve(*(char **)arguments, (char **)arguments, (char **)variables);
        }
        error = errno;
        _exit(127);
    }
    if (child < 0) error = errno;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (child > 0 && error) waitpid(child, NULL, 0);
    return error ? -error : child;
}

static struct {
    pid_t owner, child;
    int socket;
} awaited;

static void await_child(void) {
    if (getpid() != awaited.owner) return;
    shutdown(awaited.socket, SHUT_RDWR);
    waitpid(awaited.child, NULL, 0);
}

void mesh_await_at_exit(long child, long socket) {
    awaited.owner = getpid();
    awaited.child = child;
    awaited.socket = socket;
    atexit(await_child);
}

typedef union {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(int))];
} Control;

long mesh_send_descriptor(long socket, long descriptor) {
    int number = descriptor;
    Control control = {.header = {.cmsg_len = CMSG_LEN(sizeof number), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS}};
    memcpy(CMSG_DATA(&control.header), &number, sizeof number);
    struct iovec byte = {"", 1};
    struct msghdr message = {.msg_iov = &byte, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
    return TEMP_FAILURE_RETRY(sendmsg(socket, &message, MSG_NOSIGNAL)) < 0 ? -errno : 0;
}

long mesh_receive_descriptor(long socket) {
    char ignored;
    Control control;
    struct iovec byte = {&ignored, 1};
    struct msghdr message = {.msg_iov = &byte, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
    // A tracer's timer interrupts every wait that takes long.
    if (TEMP_FAILURE_RETRY(recvmsg(socket, &message, MSG_CMSG_CLOEXEC)) <= 0 || !CMSG_FIRSTHDR(&message)) return -EPIPE;
    int number;
    memcpy(&number, CMSG_DATA(&control.header), sizeof number);
    return number;
}

long mesh_cpuid(long leaf, long subleaf, long registers) {
    unsigned *words = (unsigned *)registers;
    __cpuid_count((unsigned)leaf, (unsigned)subleaf, words[0], words[1], words[2], words[3]);
    return 0;
}

static void do_nothing(int signal) { (void)signal; }

void mesh_catch_alarms(void) { sigaction(SIGALRM, &(struct sigaction){.sa_handler = do_nothing}, NULL); }
#else
enum { not_implemented = -38 };

long mesh_system_call(long number, long a, long b, long c, long d, long e, long f) { return not_implemented; }
long mesh_spawn_self(const char *argument, long socket) { return not_implemented; }
long mesh_spawn_within(long process, long arguments, long variables, long streams) { return not_implemented; }
void mesh_await_at_exit(long child, long socket) {}
long mesh_send_descriptor(long socket, long descriptor) { return not_implemented; }
long mesh_receive_descriptor(long socket) { return not_implemented; }
long mesh_cpuid(long leaf, long subleaf, long registers) { return not_implemented; }
void mesh_catch_alarms(void) {}
#endif

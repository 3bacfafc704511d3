"""Programs in C with one fault each, and correct ones that look alike."""

HEAD = """
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
static pthread_mutex_t first = PTHREAD_MUTEX_INITIALIZER, second = PTHREAD_MUTEX_INITIALIZER;
static volatile long count;
static atomic_int flag;
static pthread_t start(void *(*body)(void *)) { pthread_t thread; pthread_create(&thread, 0, body, 0); return thread; }
static void both(void *(*one)(void *), void *(*other)(void *)) {
    pthread_t threads[] = {start(one), start(other)};
    for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
}
"""

LOST_UPDATE = """
static void *add(void *unused) { for (int i = 0; i < 100; i++) count++; return 0; }
int main(void) { both(add, add); return count != 200; }
"""

# The update follows as many instructions as an optimizer makes of an inlined callee.
LATE_UPDATE = """
static void *add(void *unused) { asm(".rept 300; nop; .endr"); count++; return 0; }
int main(void) { both(add, add); return count != 2; }
"""

LOCKED_UPDATE = """
static void *add(void *unused) {
    for (int i = 0; i < 100; i++) { pthread_mutex_lock(&first); count++; pthread_mutex_unlock(&first); }
    return 0;
}
int main(void) { time_t began = time(0); both(add, add); return count != 200 || time(0) - began > 3; }
"""

LOCK_ORDER = """
static void move(pthread_mutex_t *from, pthread_mutex_t *to) {
    pthread_mutex_lock(from); count++; pthread_mutex_lock(to);
    pthread_mutex_unlock(to); pthread_mutex_unlock(from);
}
static void *forth(void *unused) { move(&first, &second); return 0; }
static void *back(void *unused) { move(&second, &first); return 0; }
int main(void) { both(forth, back); }
"""

DEADLOCK_BESIDE_TIMER = """
static void *beat(void *unused) { for (;;) { sleep(1); write(1, "..", 2); } }
static void *forth(void *unused) { pthread_mutex_lock(&first); sleep(1); pthread_mutex_lock(&second); return 0; }
static void *back(void *unused) { pthread_mutex_lock(&second); sleep(1); pthread_mutex_lock(&first); return 0; }
int main(void) { start(beat); both(forth, back); }
"""

SHORT_SLEEP = """
static void *work(void *unused) { flag = 1; return 0; }
int main(void) { start(work); usleep(20000); return !flag; }
"""

# The worker's loop is inserted.
SPIN = """
static void *work(void *unused) { long rounds = 0; %s; printf("%%ld\\n", rounds); return 0; }
static void *stop(void *unused) { sleep(5); flag = 1; return 0; }
int main(void) { both(work, stop); }
"""

# Each letter of its argument is a computation beside a timer; one with "t" must be ended by that timer.
COMPUTATIONS = """
static void *tick(void *unused) { for (;;) { usleep(5000); flag = 1; } }
static __attribute__((noinline)) void compute(long rounds, char kind) {
    unsigned long x = 3;
    for (long i = 0; i < rounds && (kind != 't' || !flag); i++) x = x * x + 1;
    count = x;
}
int main(int number, char **words) {
    start(tick);
    for (char *kind = words[1]; *kind; kind++) {
        compute(9, 'c');
        flag = 0;
        compute(ROUNDS, *kind);
        if (*kind == 't' && !flag) return 1;
        usleep(100);
    }
    return number > 2;
}
"""

SERVER_WITH_RACE = """
static void bump(void) { count++; }
static void *work(void *unused) {
    for (;;) {
        long before = count;
        bump();
        if (count != before + 1) abort();
        usleep(100);
    }
}
int main(void) { both(work, work); }
"""

# Runs a command to which ptrace refuses the debug registers.
WITHOUT_DEBUG_REGISTERS = """
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#define LOAD(offset) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset)
int main(int count, char **words) {
    struct sock_filter code[] = {
        LOAD(0), BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_ptrace, 0, 5),
        LOAD(16), BPF_JUMP(BPF_JMP | BPF_JEQ, 6, 0, 3),
        LOAD(32), BPF_JUMP(BPF_JMP | BPF_JGE, 848, 0, 1),
        BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | 5), BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {8, code};
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) || execv(words[1], words + 1);
}
"""

# The server notes a request only after its last reply, and the client checks that note soon after.
LATE_NOTE = """
#include <sys/socket.h>
static int ends[2];
static void *serve(void *unused) {
    for (char byte; read(ends[1], &byte, 1); ) write(ends[1], "", 1), count++;
    return 0;
}
int main(void) {
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    start(serve);
    char byte;
    for (int i = 0; i < 9; i++) write(ends[0], "", 1), read(ends[0], &byte, 1);
    usleep(1000);
    return count != 9;
}
"""

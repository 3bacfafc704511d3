// The hooks into libc, Dispatch and the Swift runtime that make simulated async programs deterministic.
//
// The functions below interpose the real ones in the whole process. On a thread that is running a simulated node they
// use that node's state; on any other thread they call the original.

#if defined(__linux__)
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "CNodeThread.h"

static _Thread_local struct node_thread present;
static struct node_calls calls;

struct node_thread *node_thread(void) { return &present; }

void node_thread_stop(const char *problem) {
    fprintf(stderr, "error: this Swift runtime %s; simulated async programs need the shared libraries of Swift 6.3\n",
            problem);
    abort();
}

static void *required(void *scope, const char *name) {
    void *address = dlsym(scope, name);
    if (address) return address;
    char problem[128];
    snprintf(problem, sizeof problem, "lacks the symbol %s", name);
    node_thread_stop(problem);
}

static void *original(const char *name) { return required(RTLD_NEXT, name); }

// The system clocks. Simulated wall time starts on 1 January 2026.

int clock_gettime(clockid_t clock, struct timespec *time) {
    static int (*real)(clockid_t, struct timespec *);
    if (!present.kernel) {
        if (!real) real = original("clock_gettime");
        return real(clock, time);
    }
    if (present.patience && --present.patience == 0) {
        calls.give_up();
        for (;;) pause();
    }
    int is_wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
    int64_t now = is_wall ? present.wall : present.elapsed;
    time->tv_sec = now / 1000000000 + (is_wall ? 1767225600 : 0);
    time->tv_nsec = now % 1000000000;
    return 0;
}

// Random bytes: `Int.random(in:)`, `shuffled()` and `UUID()` come from here.

long syscall(long number, ...) {
    static long (*real)(long, ...);
    long a[6];
    va_list list;
    va_start(list, number);
    for (int i = 0; i < 6; i++) a[i] = va_arg(list, long);
    va_end(list);
    if (number == SYS_getrandom && present.kernel) {
        char *buffer = (char *)a[0];
        for (long done = 0; done < a[1]; done += 8) {
            uint64_t bits = calls.draw(present.kernel);
            memcpy(buffer + done, &bits, a[1] - done < 8 ? a[1] - done : 8);
        }
        return a[1];
    }
    if (!real) real = original("syscall");
    return real(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

// Threads, Dispatch timers and sockets. They act in real time, possibly after the last run, so they are reported as
// soon as a node creates one.

// Whether the calling thread is inside Dispatch, whose worker threads are not reported because their work is tracked.
static _Thread_local int is_dispatching;

static void leave(const char *deed) {
    if (present.kernel && !is_dispatching) calls.leave(deed);
}

int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*body)(void *), void *argument) {
    leave("starts a thread");
    return ((__typeof__(&pthread_create))original("pthread_create"))(thread, attributes, body, argument);
}

void dispatch_after(uint64_t time, void *queue, void *block) {
    leave("sets a timer of Dispatch");
    ((__typeof__(&dispatch_after))original("dispatch_after"))(time, queue, block);
}

void *dispatch_source_create(const void *type, uintptr_t handle, uintptr_t mask, void *queue) {
    leave("waits for a source of Dispatch");
    return ((__typeof__(&dispatch_source_create))original("dispatch_source_create"))(type, handle, mask, queue);
}

// Weak, so that an executable with simulated sockets can define its own.
__attribute__((weak)) int socket(int family, int type, int protocol) {
    leave("opens a socket");
    return ((__typeof__(&socket))original("socket"))(family, type, protocol);
}

// Work submitted to Dispatch is delayed until the submitting turn ends. Otherwise it could resume a task that has not
// suspended yet, and the external call would go undetected.

struct block {
    void *class;
    int flags, reserved;
    void (*invoke)(struct block *);
};
struct work {
    struct block *block;
    long *turns;
    long turn;
};

// Incremented when a turn begins or ends on this thread. Never freed, because work may outlive the thread.
static _Thread_local long *turns;

void node_turn(void) {
    if (!turns) turns = calloc(1, sizeof *turns);
    if (turns) __atomic_add_fetch(turns, 1, __ATOMIC_RELEASE);
}

static long work_count;

long node_work_count(void) { return __atomic_load_n(&work_count, __ATOMIC_ACQUIRE); }

static void begin_work(void *context) {
    struct work work = *(struct work *)context;
    free(context);
    // Wait at most 50 ms: the turn never ends if its task is blocking the thread until this work is done.
    for (int i = 0; i < 500 && __atomic_load_n(work.turns, __ATOMIC_ACQUIRE) == work.turn; i++) usleep(100);
    work.block->invoke(work.block);
    ((void (*)(const void *))original("_Block_release"))(work.block);
    __atomic_sub_fetch(&work_count, 1, __ATOMIC_RELEASE);
}

// Wraps a block as delayed work; returns null if the block may start immediately.
static struct work *later(void *block) {
    struct work *work = present.kernel && turns ? malloc(sizeof *work) : NULL;
    if (!work) return NULL;
    __atomic_add_fetch(&work_count, 1, __ATOMIC_RELEASE);
    *work = (struct work){((void *(*)(const void *))original("_Block_copy"))(block), turns, *turns};
    return work;
}

void dispatch_async(void *queue, void *block) {
    static void (*real)(void *, void *);
    static void (*real_call)(void *, void *, void (*)(void *));
    struct work *work = later(block);
    if (!work) {
        if (!real) real = original("dispatch_async");
        return real(queue, block);
    }
    if (!real_call) real_call = original("dispatch_async_f");
    is_dispatching++;
    real_call(queue, work, begin_work);
    is_dispatching--;
}

void dispatch_group_async(void *group, void *queue, void *block) {
    static void (*real)(void *, void *, void *);
    static void (*real_call)(void *, void *, void *, void (*)(void *));
    struct work *work = later(block);
    if (!work) {
        if (!real) real = original("dispatch_group_async");
        return real(group, queue, block);
    }
    if (!real_call) real_call = original("dispatch_group_async_f");
    is_dispatching++;
    real_call(group, queue, work, begin_work);
    is_dispatching--;
}

// Task creation. `Task { }` does not inherit its creator's executor preference, so the node's executor is added here.
// The contents of that option are learned from the first task, which `SwiftRuntime.attach()` creates for this purpose.

struct option {
    size_t flags;
    struct option *parent;
};
struct executor_option {
    struct option head;
    const void *executor;
    const void *witnesses;
};
struct task {
    void *task;
    void *context;
};

// The flags and the witness table of an executor option. They are set once, before any node runs.
static size_t executor_flags;
static const void *executor_witnesses;
extern void *swift_retain(void *);

extern size_t swift_retainCount(void *);
extern void swift_task_cancel(void *);

void node_task_cancel(void *task) { swift_task_cancel(task); }
int node_task_is_alive(void *task) { return swift_retainCount(task) > 1; }

// The first task has exactly one option, so its layout is checked without following any pointer in it.
static void learn_option(struct option *option) {
    // `TaskOptionRecordKind::InitialTaskExecutorOwned`: the task takes over a reference to the executor.
    const size_t owned_executor = 6;
    struct executor_option *named = (struct executor_option *)option;
    if (!option || (option->flags & 0xff) != owned_executor || option->parent || named->executor != present.kernel ||
        !named->witnesses) {
        node_thread_stop("has another layout of task options");
    }
    executor_flags = option->flags;
    executor_witnesses = named->witnesses;
}

static int names_executor(struct option *options) {
    for (struct option *option = options; option; option = option->parent) {
        if (option->flags == executor_flags) return 1;
    }
    return 0;
}

struct task swift_task_create(size_t flags, struct option *options, const void *type, void *entry, void *context) {
    static struct task (*real)(size_t, struct option *, const void *, void *, void *);
    if (!real) real = original("swift_task_create");
    const size_t is_child = 1 << 8;
    if (!present.kernel || flags & is_child) return real(flags, options, type, entry, context);
    if (!executor_witnesses) learn_option(options);
    struct executor_option added;
    if (!names_executor(options)) {
        added = (struct executor_option){{executor_flags, options}, present.kernel, executor_witnesses};
        swift_retain((void *)present.kernel);
        options = &added.head;
    }
    struct task created = real(flags, options, type, entry, context);
    calls.adopt(present.kernel, created.task);
    return created;
}

// Jobs for the global executor, such as the continuation of `Task.yield()`.

static void take_job(void *job, void (*run)(void *)) {
    if (present.kernel) {
        calls.enqueue(present.kernel, job);
    } else {
        run(job);
    }
}

// The main actor normally has its own thread. A simulated node runs everything on one thread, so it gets the generic
// executor instead.

struct executor {
    void *identity;
    uintptr_t witnesses;
};

static struct executor main_executor(struct executor (*real)(void)) {
    return present.kernel ? (struct executor){NULL, 0} : real();
}

static const char hash_seeds[] = "_swift_stdlib_Hashing_parameters";

void node_thread_attach(struct node_calls given) {
    calls = given;
    required(RTLD_DEFAULT, hash_seeds);
    void (**hook)(void *, void (*)(void *)) = required(RTLD_DEFAULT, "swift_task_enqueueGlobal_hook");
    *hook = take_job;
    struct executor (**main_hook)(struct executor (*)(void)) =
        required(RTLD_DEFAULT, "swift_task_getMainExecutor_hook");
    *main_hook = main_executor;
}

// Makes `Set` and `Dictionary` order independent of the process and of addresses. Runs before any of them is created.
// If the seeds are missing, `node_thread_attach` reports it, so that commands without a simulation still work.

__attribute__((constructor)) static void fix_hashes(void) {
    struct {
        uint64_t first, second;
        _Bool is_fixed;
    } *seeds = dlsym(RTLD_DEFAULT, hash_seeds);
    if (seeds) {
        seeds->first = seeds->second = 0;
        seeds->is_fixed = 1;
    }
}
#endif

// Abandons a call that traps, overflows its stack or never ends, and lets the thread go on.

#define _GNU_SOURCE
#include "CPresentRun.h"
#include "Guard.h"

#include <stddef.h>

static _Thread_local struct trap trap;
static _Thread_local volatile unsigned long progress;
static void (*_Atomic clean_up)(void);

const struct trap *last_trap(void) { return &trap; }

const char *last_trap_message(void) { return trap.message; }

const uintptr_t *last_trap_frames(void) { return trap.frames; }

void note_progress(void) { progress++; }

void set_trap_clean_up(void (*action)(void)) { clean_up = action; }

typedef __attribute__((swiftcall)) void swift_closure(__attribute__((swift_context)) void *);

#if defined(__linux__) && (defined(__x86_64__) || defined(__aarch64__))
#include <dlfcn.h>
#include <link.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>
#include <unwind.h>

#ifdef __x86_64__
#define FRAME_POINTER_REGISTER 6
#define PROGRAM_COUNTER(context) ((uintptr_t)(context)->uc_mcontext.gregs[REG_RIP])
#define STACK_POINTER(context) ((uintptr_t)(context)->uc_mcontext.gregs[REG_RSP])
#else
#define FRAME_POINTER_REGISTER 29
#define PROGRAM_COUNTER(context) ((uintptr_t)(context)->uc_mcontext.pc)
#define STACK_POINTER(context) ((uintptr_t)(context)->uc_mcontext.sp)
#endif

// MARK: - The loaded code

struct object {
    uintptr_t base, start, end;
    const char *path;
    // The calling thread's copy of the object's thread-local variables.
    void *locals;
    size_t locals_size;
};

static bool holds(const struct object *object, uintptr_t address) {
    return address >= object->start && address < object->end;
}

static int match_object(struct dl_phdr_info *info, size_t size, void *wanted) {
    struct object found = {info->dlpi_addr, 0, 0, info->dlpi_name, info->dlpi_tls_data, 0};
    uintptr_t address = ((struct object *)wanted)->start;
    for (int i = 0; i < info->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &info->dlpi_phdr[i];
        uintptr_t start = found.base + segment->p_vaddr;
        if (segment->p_type == PT_TLS) found.locals_size = segment->p_memsz;
        if (segment->p_type != PT_LOAD || address < start || address >= start + segment->p_memsz) continue;
        found.start = start;
        found.end = start + segment->p_memsz;
    }
    if (found.end) *(struct object *)wanted = found;
    return found.end != 0;
}

// The segment of code that contains a function; empty if there is none.
static struct object object_of(void *function) {
    struct object object = {.start = (uintptr_t)function};
    dl_iterate_phdr(match_object, &object);
    return object;
}

// The code under test is linked into the same file as this code. The C library is never left, since it takes locks.
static struct object program, c_library;

const char *program_path(void) {
    static _Thread_local char path[4096];
    if (program.path && program.path[0]) return program.path;
    // The main thread may have ended, and /proc/self/exe with it.
    return readlink("/proc/thread-self/exe", path, sizeof path - 1) > 0 ? path : "";
}

// MARK: - Stacks

struct stack {
    int count;
    // From the innermost frame outwards.
    struct frame {
        uintptr_t address, function;
    } frames[trap_frame_limit];
};

static void add_frame(struct stack *stack, uintptr_t address) {
    // A return address may belong to the line after the call.
    if (stack->count > 0) address--;
    uintptr_t function = (uintptr_t)_Unwind_FindEnclosingFunction((void *)(address + 1));
    stack->frames[stack->count++] = (struct frame){address, function};
}

struct walk {
    struct stack *stack;
    uintptr_t first_address, bottom;
    // That of the last frame; 0 once the walk has reached the bottom.
    uintptr_t frame_pointer;
};

static _Unwind_Reason_Code visit_frame(struct _Unwind_Context *context, void *argument) {
    struct walk *walk = argument;
    struct stack *stack = walk->stack;
    uintptr_t address = _Unwind_GetIP(context);
    if (stack->count == 0 && address != walk->first_address) return _URC_NO_REASON;
    walk->frame_pointer = 0;
    if (stack->count > 0 && _Unwind_GetCFA(context) > walk->bottom) return _URC_END_OF_STACK;
    add_frame(stack, address);
    walk->frame_pointer = _Unwind_GetGR(context, FRAME_POINTER_REGISTER);
    return stack->count < trap_frame_limit ? _URC_NO_REASON : _URC_END_OF_STACK;
}

// MARK: - Leaving a call

// An entry of the list in which Swift tracks a thread's exclusive accesses. Each lies in a frame of the stack.
struct access {
    void *pointer, *address;
    struct access *next;
};
extern void swift_beginAccess(void *pointer, struct access *entry, uintptr_t flags, void *address)
    __attribute__((weak));
extern void swift_endAccess(struct access *entry) __attribute__((weak));
enum { tracked_read = 0x20 };

struct guard {
    jmp_buf exit;
    struct guard *outer;
    struct access first_access;
    // The current task and executor, which are thread-local variables of Swift's concurrency library.
    char task_state[256];
};

static _Thread_local struct guard *volatile guard;
static _Thread_local struct object concurrency;

// The thread's search for an endless loop.
static _Thread_local struct {
    timer_t timer;
    bool has_timer;
    volatile bool is_ticking;
    unsigned long progress;
    long ticks, samples;
    // The frames that every sample of this step has had; the innermost of them contains the loop.
    struct stack common;
} watch;

static void read_stack(struct stack *stack, const ucontext_t *context) {
    stack->count = 0;
    struct walk walk = {stack, PROGRAM_COUNTER(context), (uintptr_t)guard, 0};
    _Unwind_Backtrace(visit_frame, &walk);
    // The unwinder stops at helpers of the Swift compiler, which have no tables. Frame pointers lead on from there.
    uintptr_t lowest = STACK_POINTER(context), pointer = walk.frame_pointer;
    while (stack->count < trap_frame_limit && pointer >= lowest && pointer < walk.bottom && pointer % 8 == 0) {
        add_frame(stack, ((uintptr_t *)pointer)[1]);
        lowest = pointer + 1;
        pointer = ((uintptr_t *)pointer)[0];
    }
}

// Jumps from a signal handler to the innermost guard.
static _Noreturn void leave(enum trap_kind kind, const struct stack *stack, const ucontext_t *context) {
    watch.ticks = 0;
    trap.kind = kind;
    trap.frame_count = 0;
    for (int i = 0; i < stack->count; i++) {
        uintptr_t address = stack->frames[i].address;
        if (holds(&program, address)) trap.frames[trap.frame_count++] = address - program.base;
    }
    // Ending the newest access makes its successor the head of the list, which drops those of the abandoned frames.
    struct access newest;
    swift_beginAccess(&newest, &newest, tracked_read, NULL);
    newest.next = &guard->first_access;
    swift_endAccess(&newest);
    if (concurrency.locals) memcpy(concurrency.locals, guard->task_state, concurrency.locals_size);
    pthread_sigmask(SIG_SETMASK, &context->uc_sigmask, NULL);
    _longjmp(guard->exit, 1);
}

// MARK: - Traps

#ifdef __GLIBC__
// The Swift runtime prints the message of a trap with this function. In a guarded call it is kept instead.
__attribute__((weak)) int fputs(const char *text, FILE *stream) {
    if (guard && stream == stderr && !holds(&program, (uintptr_t)__builtin_return_address(0)) &&
        (strstr(text, "Fatal ") || strstr(text, "Precondition failed") || strstr(text, "Assertion failed"))) {
        snprintf(trap.message, sizeof trap.message, "%s", text);
        raise(SIGILL);
    }
    size_t length = strlen(text);
    return fwrite(text, 1, length, stream) == length ? 1 : EOF;
}
#endif

// The page below the stack while it is lent to the C library.
static _Thread_local void *lent_page;
static size_t page_size;

// Makes the thread raise SIGTRAP after each instruction, or no longer; returns whether the processor can.
static bool set_single_stepping(ucontext_t *context, bool is_on) {
#ifdef __x86_64__
    const greg_t flag = 0x100;
    context->uc_mcontext.gregs[REG_EFL] = (context->uc_mcontext.gregs[REG_EFL] & ~flag) | (is_on ? flag : 0);
    return true;
#else
    return false;
#endif
}

bool leave_guarded_call(int signal_number, const siginfo_t *info, void *signal_context) {
    if (!guard) return false;
    ucontext_t *context = signal_context;
    bool is_in_c_library = holds(&c_library, PROGRAM_COUNTER(context));
    uintptr_t address = (uintptr_t)info->si_addr, reach = 64 << 10;
    enum trap_kind kind = trap_kind_stack_overflow;
    if (lent_page) {
        if (signal_number != SIGTRAP) return false;
        if (is_in_c_library) return true;
        mprotect(lent_page, page_size, PROT_NONE);
        lent_page = NULL;
    } else if (signal_number == SIGSEGV && address - STACK_POINTER(context) + reach < 2 * reach) {
        // `malloc` may hold its lock, so it gets another page of stack and is left only when it has returned.
        if (is_in_c_library) {
            lent_page = (void *)(address & -page_size);
            return mprotect(lent_page, page_size, PROT_READ | PROT_WRITE) == 0 && set_single_stepping(context, true);
        }
    } else if ((signal_number == SIGILL || signal_number == SIGTRAP) && (info->si_code > 0 || trap.message[0])) {
        kind = trap_kind_failed_check;
    } else {
        // After any other crash, the memory of the process cannot be trusted.
        return false;
    }
    struct stack stack;
    read_stack(&stack, context);
    leave(kind, &stack, context);
}

// MARK: - Endless loops

// A timer counts the thread's processor time in ticks, so that the load of the machine does not matter.
enum { tick_nanoseconds = 5000000, known_loop_limit = 16 };
static long step_limit;
// The most ticks that a step has taken and still ended.
static _Atomic long longest_step;
// The loops found so far. Meeting one again needs less patience, or shrinking would take hours.
static struct stack known_loops[known_loop_limit];
static _Atomic bool is_known[known_loop_limit];
static _Atomic unsigned known_loop_count;

static void set_ticking(bool is_ticking) {
    struct timespec period = {0, is_ticking ? tick_nanoseconds : 0};
    watch.is_ticking = is_ticking;
    if (watch.has_timer) timer_settime(watch.timer, 0, &(struct itimerspec){period, period}, NULL);
}

static void keep_common_frames(struct stack *common, const struct stack *sample) {
    // A truncated sample cannot be aligned with the others.
    if (common->count == 0 || sample->count == trap_frame_limit) {
        *common = *sample;
        return;
    }
    int own = common->count - 1, other = sample->count - 1;
    while (own > 0 && other > 0 && common->frames[own].address == sample->frames[other].address) own--, other--;
    common->count -= own;
    memmove(common->frames, common->frames + own, common->count * sizeof *common->frames);
}

static const struct stack *known_loop_in(const struct stack *stack) {
    for (int loop = 0; loop < known_loop_limit; loop++) {
        for (int i = 0; is_known[loop] && i < stack->count; i++) {
            uintptr_t function = stack->frames[i].function;
            if (function && function == known_loops[loop].frames[0].function) return &known_loops[loop];
        }
    }
    return NULL;
}

static void tick(int signal_number, siginfo_t *info, void *context) {
    // The timer stops here and not when a call returns, which saves two system calls for each short call.
    if (!guard) return set_ticking(false);
    if (watch.progress != progress) {
        if (watch.ticks > longest_step) longest_step = watch.ticks;
        watch.progress = progress;
        watch.ticks = watch.samples = watch.common.count = 0;
        return;
    }
    watch.ticks += 1 + info->si_overrun;
    if (lent_page || holds(&c_library, PROGRAM_COUNTER((ucontext_t *)context))) return;
    struct stack sample;
    read_stack(&sample, context);
    if (sample.count > 0) keep_common_frames(&watch.common, &sample);
    // One stall of the machine can count as many ticks, but gives only one sample.
    bool is_long = ++watch.samples > 3 && watch.ticks > 4 * longest_step;
    const struct stack *loop = is_long ? known_loop_in(&watch.common) : NULL;
    if (!loop && watch.ticks < step_limit) return;
    if (!loop) {
        loop = &watch.common;
        unsigned index = known_loop_count++;
        if (index < known_loop_limit) known_loops[index] = *loop, is_known[index] = true;
    }
    leave(trap_kind_endless_loop, loop, context);
}

// MARK: - Guarding a call

static pthread_key_t timer_key;

static void delete_timer(void *timer) { timer_delete(*(timer_t *)timer); }

static void prepare_process(void) {
    program = object_of(prepare_process);
    c_library = object_of(dlsym(RTLD_NEXT, "malloc"));
    page_size = sysconf(_SC_PAGESIZE);
    double seconds = atof(getenv("MESH_STEP_SECONDS") ?: "");
    step_limit = (seconds > 0 && seconds < 1e9 ? seconds : 5) * 1e9 / tick_nanoseconds;
    pthread_key_create(&timer_key, delete_timer);
    struct sigaction action = {.sa_sigaction = tick, .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESTART};
    sigaction(SIGVTALRM, &action, NULL);
}

static void prepare_thread(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    static _Thread_local bool is_done;
    if (is_done) return;
    is_done = true;
    pthread_once(&once, prepare_process);
    handle_crashes();
    concurrency = object_of(dlsym(RTLD_NEXT, "swift_job_run"));
    if (!concurrency.locals || concurrency.locals_size > sizeof guard->task_state) concurrency = (struct object){0};
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGVTALRM};
#ifdef sigev_notify_thread_id
    event.sigev_notify_thread_id = gettid();
#else
    event._sigev_un._tid = gettid();
#endif
    watch.has_timer = timer_create(CLOCK_THREAD_CPUTIME_ID, &event, &watch.timer) == 0;
    if (watch.has_timer) pthread_setspecific(timer_key, &watch.timer);
    // The threads of Dispatch block most signals.
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGVTALRM);
    pthread_sigmask(SIG_UNBLOCK, &signals, NULL);
}

__attribute__((swiftcall)) bool call_guarded(swift_closure *body, void *context) {
    prepare_thread();
    struct guard own;
    own.outer = guard;
    if (concurrency.locals) memcpy(own.task_state, concurrency.locals, concurrency.locals_size);
    swift_beginAccess(&own, &own.first_access, tracked_read, NULL);
    trap.message[0] = 0;
    progress++;
    volatile bool has_returned = false;
    if (_setjmp(own.exit) == 0) {
        guard = &own;
        if (!watch.is_ticking) set_ticking(true);
        body(context);
        has_returned = true;
    }
    guard = own.outer;
    swift_endAccess(&own.first_access);
    if (has_returned) return true;
    forget_coding_cache();
    if (clean_up) clean_up();
    return false;
}
#else
const char *program_path(void) { return ""; }

bool leave_guarded_call(int signal_number, const siginfo_t *info, void *context) { return false; }

__attribute__((swiftcall)) bool call_guarded(swift_closure *body, void *context) {
    body(context);
    return true;
}
#endif

#include "CPresentRun.h"
#include "Guard.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static _Thread_local char present[1001];

// A Swift trap raises SIGILL or SIGTRAP, depending on the architecture.
static const int crashes[] = {SIGILL, SIGTRAP, SIGABRT, SIGSEGV, SIGBUS, SIGFPE};
enum { crash_count = sizeof crashes / sizeof *crashes };
static struct sigaction earlier[crash_count];

// Uses only async-signal-safe functions.
static void tell(void) {
    static const char head[] = "\ncrashed in the run of: ";
    if (!present[0]) return;
    if (write(STDERR_FILENO, head, sizeof head - 1) < 0 || write(STDERR_FILENO, present, strlen(present)) < 0) return;
    (void)!write(STDERR_FILENO, "\n", 1);
}

static void take(int signal_number, siginfo_t *info, void *context) {
    if (leave_guarded_call(signal_number, info, context)) return;
    // Print first, because another thread may terminate the process at any time.
    tell();
    for (int i = 0; i < crash_count; i++) {
        if (crashes[i] != signal_number) continue;
        // Swift's handler prints a long backtrace, so repeat the name of the run after it.
        if (earlier[i].sa_flags & SA_SIGINFO) {
            earlier[i].sa_sigaction(signal_number, info, context);
            tell();
        } else if (earlier[i].sa_handler != SIG_DFL && earlier[i].sa_handler != SIG_IGN) {
            earlier[i].sa_handler(signal_number);
            tell();
        }
    }
    // The signal is blocked until this handler returns, and then terminates the process.
    signal(signal_number, SIG_DFL);
    raise(signal_number);
}

static void install(void) {
    struct sigaction action;
    memset(&action, 0, sizeof action);
    action.sa_sigaction = take;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    for (int i = 0; i < crash_count; i++) sigaction(crashes[i], &action, &earlier[i]);
}

// The handler needs an alternate stack in order to run after a stack overflow.
static void add_stack(void) {
    static _Thread_local int is_done;
    if (is_done) return;
    is_done = 1;
    stack_t stack;
    if (sigaltstack(NULL, &stack) != 0 || !(stack.ss_flags & SS_DISABLE)) return;
    memset(&stack, 0, sizeof stack);
    stack.ss_size = 64 << 10;
    stack.ss_sp = malloc(stack.ss_size);
    if (stack.ss_sp) sigaltstack(&stack, NULL);
}

void handle_crashes(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, install);
    add_stack();
}

void set_present_run(const char *name) {
    handle_crashes();
    size_t length = name ? strnlen(name, sizeof present - 1) : 0;
    if (length > 0) memcpy(present, name, length);
    present[length] = 0;
}

const char *present_run(void) { return present[0] ? present : NULL; }

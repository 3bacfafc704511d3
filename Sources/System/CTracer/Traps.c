// Lets a thread of mesh trap `rdtsc` and `cpuid` as the tracers and their programs do.
//
// The kernel changes the processor's mode at each switch between threads that differ in this. In a virtual machine that
// takes longer than the rest of a host's step. Should the thread use either instruction, a handler ends the traps.
#define _GNU_SOURCE
#include "CTracer.h"

#if defined(__linux__) && defined(__x86_64__)
#include <asm/prctl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static struct sigaction earlier;

static void set_traps(int are_on) {
    prctl(PR_SET_TSC, are_on ? PR_TSC_SIGSEGV : PR_TSC_ENABLE);
    syscall(SYS_arch_prctl, ARCH_SET_CPUID, !are_on);
}

static void take_fault(int number, siginfo_t *information, void *context) {
    int mode = PR_TSC_ENABLE;
    prctl(PR_GET_TSC, &mode);
    // The instruction runs again. If it has failed for another reason, the earlier handler then gets that fault.
    if (mode == PR_TSC_SIGSEGV) return set_traps(0);
    if (earlier.sa_flags & SA_SIGINFO) return earlier.sa_sigaction(number, information, context);
    sigaction(number, &earlier, NULL);
    raise(number);
}

static void install_handler(void) {
    sigaction(SIGSEGV, &(struct sigaction){.sa_sigaction = take_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK}, &earlier);
}

void mesh_set_traps(long are_on) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    if (!are_on) return set_traps(0);
    pthread_once(&once, install_handler);
    struct sigaction present;
    sigset_t blocked;
    sigaction(SIGSEGV, NULL, &present);
    pthread_sigmask(SIG_BLOCK, NULL, &blocked);
    if (present.sa_sigaction == take_fault && !sigismember(&blocked, SIGSEGV)) set_traps(1);
}
#else
void mesh_set_traps(long are_on) {}
#endif

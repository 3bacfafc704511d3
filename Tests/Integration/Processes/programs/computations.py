"""Programs that count until a timer stops them after 0.2 s, and print how far they have come.

Each language has a file name, a command that builds it, a command that runs it, and the source.
"""

C = """
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>
static volatile int stop;
static void *work(void *unused) {
    unsigned long rounds = 0, x = 3;
    for (; !stop; rounds++) x = x * x + 1;
    printf("%lu\\n", rounds + (x == 7));
    return 0;
}
int main(void) { pthread_t t; pthread_create(&t, 0, work, 0); usleep(200000); stop = 1; pthread_join(t, 0); }
"""

GO = """
package main
import ("fmt"; "sync/atomic"; "time")
var stop int32
func main() {
    rounds := make(chan int)
    go func() { n := 0; for atomic.LoadInt32(&stop) == 0 { n++ }; rounds <- n }()
    time.Sleep(200 * time.Millisecond)
    atomic.StoreInt32(&stop, 1)
    fmt.Println(<-rounds)
}
"""

PYTHON = """
import signal, sys
signal.signal(signal.SIGALRM, lambda *_: sys.exit(print(rounds)))
signal.setitimer(signal.ITIMER_REAL, 0.2)
rounds, seen = 0, {}
while True:
    rounds += 1
    seen[rounds % 97] = str(rounds)
"""

JAVA = """
public class Count {
    static volatile boolean stop;
    public static void main(String[] words) throws Exception {
        new Thread(() -> { long rounds = 0; while (!stop) rounds++; System.out.println(rounds); }).start();
        Thread.sleep(200);
        stop = true;
    }
}
"""

JAVASCRIPT = """
globalThis.rounds = 0;
try { require("vm").runInThisContext("for (;;) rounds++", { timeout: 200 }); } catch { console.log(rounds); }
"""

LANGUAGES = {
    "C": ("count.c", "cc -O2 -pthread count.c -o count", "./count", C),
    "Go": ("count.go", "go build -o count count.go", "./count", GO),
    "Python": ("count.py", "true", "python3 count.py", PYTHON),
    "Java": ("Count.java", "javac Count.java", "java Count", JAVA),
    "JavaScript": ("count.js", "true", "node count.js", JAVASCRIPT),
}

# Each loop in assembly leaves a result in rax, which a counter must not change; it runs for rcx rounds.
LOOPS = {
    "shorter than a jump": "1: dec %rcx; jnz 1b; mov %rcx, %rax",
    "carries a flag around": "clc; 1: adc $3, %rax; rcl %rax; dec %rcx; jnz 1b",
    "saves its flags": "1: pushf; add %rcx, %rax; popf; add $1, %rax; sub $9, %rcx; jg 1b",
    "is entered in its middle": "jmp 2f; 1: add %rcx, %rax; 2: xor $5, %eax; dec %rcx; jnz 1b",
    "reads a global": "1: addq $3, count(%rip); dec %rcx; jnz 1b; mov count(%rip), %rax",
    "uses vectors": "pxor %xmm0, %xmm0; 1: movq %rcx, %xmm1; paddq %xmm1, %xmm0; dec %rcx; jnz 1b; movq %xmm0, %rax",
}
ASSEMBLY = """
static long loop(long rounds) {
    long result = 1;
    asm volatile("LOOP" : "+a"(result), "+c"(rounds) : : "xmm0", "xmm1", "memory");
    return result;
}
static long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}
int main(void) {
    long start = now(), result = loop(1500000000) + loop(1000);
    printf("%ld %ld\\n", result, now() - start);
}
"""

# It follows a list to a null pointer, and its handler must see that fault in the program's own code.
FAULT_IN_LOOP = """
#include <signal.h>
#include <ucontext.h>
extern char head[], tail[];
static void *self = &self;
static void check(int number, siginfo_t *information, void *context) {
    char *place = (char *)((ucontext_t *)context)->uc_mcontext.gregs[16];
    _exit(place < head || place >= tail);
}
static void *cut(void *unused) { usleep(100000); self = 0; return 0; }
int main(void) {
    sigaction(SIGSEGV, &(struct sigaction){.sa_sigaction = check, .sa_flags = SA_SIGINFO}, 0);
    start(cut);
    asm volatile("head: mov (%%rax), %%rax; jmp head; tail: nop; nop" : : "a"(self));
}
"""

# Its loop is in shared memory that nobody can write.
SEALED_LOOP = """
#include <sys/mman.h>
int memfd_create(const char *, unsigned);
int main(void) {
    int file = memfd_create("code", 0);
    write(file, "\\x48\\x83\\xc0\\x01\\xeb\\xfa", 6);
    alarm(1);
    ((void (*)(void))mmap(0, 4096, PROT_READ | PROT_EXEC, MAP_SHARED, file, 0))();
}
"""

# The worker makes a call after each few hundred microseconds, and needs many seconds in all.
SLOW_BETWEEN_CALLS = """
static void *work(void *unused) {
    for (int i = 0; i < 100000; i++) { for (int j = 0; j < 200000; j++) count++; getcwd(0, 0); write(-1, "", 0); }
    flag = 1;
    return 0;
}
int main(void) { start(work); usleep(200000); return flag; }
"""

# It runs a loop of its own making, changes a constant in it, and runs it again.
PATCHED_LOOP = """
#include <string.h>
#include <sys/mman.h>
int main(void) {
    // xor eax, eax; 1: add rax, 3; add rax, rdi; xor rax, rdi; dec rdi; jnz 1b; ret
    char code[] = {0x31, 0xc0, 0x48, 0x83, 0xc0, 3, 0x48, 1, 0xf8, 0x48, 0x31, 0xf8, 0x48, 0xff, 0xcf, 0x75, -15, 0xc3};
    char *page = memcpy(mmap(0, 4096, 7, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), code, sizeof code);
    for (int i = 0; i < 2; i++, page[5] += 2) printf("%ld\\n", ((long (*)(long))page)(400000000));
}
"""

# A process with the same memory, as a sanitizer's leak check starts one, runs a loop before its parent does.
SHARED_MEMORY = """
#include <sys/wait.h>
static char stack[1 << 16];
static __attribute__((noinline)) int work(void *unused) { for (int i = 0; i < 400000000; i++) count += i; return 0; }
int clone(int (*)(void *), void *, int, void *);
int main(void) { waitpid(clone(work, stack + sizeof stack, 0x100 | 17, 0), 0, 0); return work(0); }
"""

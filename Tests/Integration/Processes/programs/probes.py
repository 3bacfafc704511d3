"""Programs in C whose arguments select what they ask of their host."""

HEAD = """
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
"""

# COPY SOURCE TARGET COUNT: copies with one call between two kinds of file, and prints what each then holds.
COPIES = """
static void make(char *kind, char *name, int ends[2]) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    if (!strcmp(kind, "pipe")) pipe(ends);
    if (!strcmp(kind, "unix")) socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    if (!strcmp(kind, "file")) ends[1] = creat(name, 0600), ends[0] = open(name, O_RDONLY);
    if (strcmp(kind, "tcp")) return;
    int server = socket(AF_INET, SOCK_STREAM, 0);
    bind(server, (void *)&address, length), listen(server, 1), getsockname(server, (void *)&address, &length);
    connect(ends[1] = socket(AF_INET, SOCK_STREAM, 0), (void *)&address, length);
    ends[0] = accept(server, 0, 0);
}
static void show(int ends[2]) {
    char text[64] = "";
    close(ends[1]);
    for (int count = 0, last = 1; last > 0; count += last) last = read(ends[0], text + count, 63 - count);
    printf(" [%s]", text);
}
int main(int number, char **words) {
    int from[2], to[2], count = atoi(words[4]);
    make(words[2], "from", from), make(words[3], "to", to), write(from[1], "0123456789", 10);
    long result = !strcmp(words[1], "splice") ? splice(from[0], 0, to[1], 0, count, 0)
        : !strcmp(words[1], "tee") ? tee(from[0], to[1], count, 0)
        : !strcmp(words[1], "vmsplice") ? vmsplice(to[1], &(struct iovec){"abc", 3}, 1, 0)
        : !strcmp(words[1], "sendfile") ? sendfile(to[1], from[0], 0, count)
        : copy_file_range(from[0], 0, to[1], 0, count, 0);
    printf("%ld", result < 0 ? -errno : result), show(from), show(to);
}
"""

# KIND NUMBER...: changes settings by their numbers, and prints all that ordinary work then shows.
SETTINGS = """
int main(int number, char **words) {
    int ends[2], file = open("file", O_RDONLY | O_CREAT, 0600), status, one = 1;
    volatile long *progress = mmap(0, 8, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0), control[64] = {0};
    socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, ends);
    signal(SIGIO, SIG_IGN);
    for (int index = 2; index < number; index++) {
        if (!strcmp(words[1], "option")) setsockopt(ends[0], SOL_SOCKET, atoi(words[index]), &one, 4);
        if (!strcmp(words[1], "control")) fcntl(file, atoi(words[index]), 0);
    }
    if (!fork()) {
        close(open("file", O_WRONLY)), write(ends[1], "a", 1);
        if (strcmp(words[1], "limit")) _exit(0);
        for (int index = 2; index < number; index++) setrlimit(atoi(words[index]), &(struct rlimit){1, 1});
        for (unsigned long x = 3, round = 0; round < 2000000000; round++) *progress = x = x * x + round;
        _exit(0);
    }
    wait(&status), usleep(1000);
    recvmsg(ends[0], &(struct msghdr){.msg_control = (void *)control, .msg_controllen = sizeof control}, 0);
    printf("%d %ld", status, *progress);
    for (int index = 0; index < 12; index++) printf(" %ld", control[index]);
}
"""

# Each prints what a program might seed itself from, or leaves something for a sanitizer to look at.
FRAGMENTS = [
    'printf("%u ", std::random_device()());',
    'long value; getrandom(&value, 8, 0); printf("%ld ", value);',
    'long value; read(open("/dev/urandom", O_RDONLY), &value, 8); printf("%ld ", value);',
    'printf("%ld ", *(long *)getauxval(AT_RANDOM));',
    'printf("%llu ", __builtin_ia32_rdtsc());',
    'printf("%ld %ld %d ", time(0), clock(), getpid());',
    'void *block = malloc(9); printf("%p %p ", block, &block); free(block);',
    "pthread_t thread; pthread_create(&thread, 0, [](void *) -> void * { pause(); return 0; }, 0);",
    "fflush(0); if (!fork()) exit(0); wait(0);",
]
OPTIONS = [
    [], ["-O2"], ["-static"], ["-no-pie"], ["-fsanitize=address"], ["-fsanitize=leak"], ["-fsanitize=undefined"],
    ["--coverage"],
]

# WAY: changes a file in one way, and prints whether its date has advanced.
CHANGES = """
int main(int number, char **words) {
    struct stat before, after;
    int file = open("file", O_RDWR | O_CREAT, 0600), other = open(words[0], O_RDONLY);
    write(file, "old", 3), fstat(file, &before), usleep(50000);
    switch (atoi(words[1])) {
    case 0: pwrite(file, "n", 1, 0); break;
    case 1: ftruncate(file, 1); break;
    case 2: fallocate(file, 0, 0, 9000); break;
    case 3: *(char *)mmap(0, 3, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0) = 'n'; break;
    case 4: sendfile(file, other, 0, 9); break;
    case 5: open("file", O_WRONLY | O_TRUNC); break;
    case 6: copy_file_range(other, 0, file, 0, 9, 0); break;
    case 7: putchar(*(char *)mmap(0, 3, PROT_READ, MAP_SHARED, file, 0)); break;
    }
    fstat(file, &after);
    printf("%d", memcmp(&before.st_mtim, &after.st_mtim, sizeof after.st_mtim) != 0);
}
"""

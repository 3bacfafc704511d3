// Repeats a call beside blocked threads: calls futex|tcp|locks|semop|handler BLOCKED ROUNDS.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/futex.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/sem.h>
#include <sys/syscall.h>
#include <unistd.h>

static void connect_pair(int ends[2]) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    int server = socket(AF_INET, SOCK_STREAM, 0);
    ends[0] = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(server, (void *)&address, length) || listen(server, 1) || getsockname(server, (void *)&address, &length) ||
        connect(ends[0], (void *)&address, length) || (ends[1] = accept(server, NULL, NULL)) < 0)
        abort();
    close(server);
}

static void *echo(void *end) {
    char byte;
    while (read((long)end, &byte, 1) == 1 && write((long)end, &byte, 1) == 1) continue;
    return NULL;
}

static void *wait_for_a_day(void *unused) {
    int word = 0;
    syscall(SYS_futex, &word, FUTEX_WAIT_PRIVATE, 0, &(struct timespec){.tv_sec = 86400});
    return unused;
}

static void *wait_for_semaphore(void *set) {
    semop((long)set, &(struct sembuf){.sem_op = -1}, 1);
    return NULL;
}

static void ignore(int signal) { (void)signal; }

// Makes each futex call raise a signal, whose handler stands for one that emulates the call.
static void handle_in_process(void) {
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_futex, 0, 1),
        BPF_STMT(BPF_RET, SECCOMP_RET_TRAP),
        BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
    };
    signal(SIGSYS, ignore);
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){4, code}))
        abort();
}

int main(int count, char **words) {
    if (count != 4) return 2;
    pthread_t thread;
    int ends[2], word = 0, uses_tcp = !strcmp(words[1], "tcp"), uses_set = !strcmp(words[1], "semop");
    int set = uses_set || !strcmp(words[1], "locks") ? semget(IPC_PRIVATE, 2, 0600) : -1;
    for (int index = 0; index < atoi(words[2]) + uses_tcp; index++) {
        if (set < 0 && index % 2 == 0) connect_pair(ends);
        void *(*wait)(void *) = set >= 0 ? wait_for_semaphore : index % 2 == 0 ? echo : wait_for_a_day;
        if (pthread_create(&thread, NULL, wait, (void *)(long)(set < 0 ? ends[1] : set))) abort();
    }
    usleep(100000);
    if (!strcmp(words[1], "handler")) handle_in_process();
    for (int round = atoi(words[3]); round > 0; round--) {
        if (uses_set && semop(set, &(struct sembuf){.sem_num = 1, .sem_op = round % 2 ? -1 : 1}, 1)) abort();
        if (!uses_tcp && !uses_set) syscall(SYS_futex, &word, FUTEX_WAKE_PRIVATE, 1);
        if (uses_tcp && (write(ends[0], &word, 1) != 1 || read(ends[0], &word, 1) != 1)) abort();
    }
    return set >= 0 && semctl(set, 0, IPC_RMID);
}

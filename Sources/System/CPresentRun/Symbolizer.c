#define _GNU_SOURCE
#include "CPresentRun.h"
#include "Guard.h"

#include <stdlib.h>

#ifdef __linux__
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

// Returns what a program prints, or null if it prints nothing.
static char *output_of(char **words) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return NULL;
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    pid_t child;
    bool has_started = posix_spawnp(&child, words[0], &actions, NULL, words, environ) == 0;
    posix_spawn_file_actions_destroy(&actions);
    close(ends[1]);
    FILE *stream = fdopen(ends[0], "r");
    char *text = NULL;
    size_t capacity = 0;
    bool has_text = stream && getdelim(&text, &capacity, 0, stream) > 0;
    stream ? fclose(stream) : close(ends[0]);
    while (has_started && waitpid(child, NULL, 0) < 0 && errno == EINTR) {}
    if (has_text) return text;
    free(text);
    return NULL;
}

char *symbolize(const uintptr_t *frames, int count) {
    enum { option_count = 6 };
    char addresses[trap_frame_limit][24];
    char *words[option_count + trap_frame_limit + 1] = {
        "llvm-symbolizer", "-a", "-f", "-i", "-e", (char *)program_path()};
    for (int i = 0; i < count && i < trap_frame_limit; i++) {
        snprintf(addresses[i], sizeof *addresses, "0x%" PRIxPTR, frames[i]);
        words[option_count + i] = addresses[i];
    }
    char *text = output_of(words);
    words[0] = "addr2line";
    return text ?: output_of(words);
}
#else
char *symbolize(const uintptr_t *frames, int count) { return NULL; }
#endif

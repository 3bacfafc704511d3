// Preloaded into mesh-attach, counts its calls of sqlite3_step in the file that STEP_COUNTER names. The count follows
// the rows that it reads and writes, and does not depend on the machine's load.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

int sqlite3_step(void *statement) {
    static int (*step)(void *);
    static uint64_t *count;
    if (!step) {
        step = (int (*)(void *))dlsym(RTLD_NEXT, "sqlite3_step");
        count = mmap(NULL, sizeof *count, PROT_READ | PROT_WRITE, MAP_SHARED, open(getenv("STEP_COUNTER"), O_RDWR), 0);
    }
    ++*count;
    return step(statement);
}

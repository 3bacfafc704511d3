#include "CPresentRun.h"
#include "Guard.h"

#include <pthread.h>

static _Thread_local bool is_on;
static _Thread_local void *own_cache;
static void (*_Atomic release_cache)(void *);
static pthread_key_t key;

static void end_thread(void *cache) { release_cache(cache); }

static void create_key(void) { pthread_key_create(&key, end_thread); }

void set_coding_cached(bool is_cached) { is_on = is_cached; }

bool is_coding_cached(void) { return is_on; }

void set_coding_cache(void *cache, void (*release)(void *)) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, create_key);
    own_cache = cache;
    release_cache = release;
    pthread_setspecific(key, cache);
}

void *coding_cache(void) { return own_cache; }

void forget_coding_cache(void) {
    if (own_cache) pthread_setspecific(key, NULL);
    own_cache = NULL;
}

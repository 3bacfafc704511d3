// Tells the thread sanitizer about the contended paths of Swift's Mutex, which are in a library that it does not see.
// Without this, it reports every access that follows a wait for a lock.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <sanitizer/tsan_interface.h>
#include <stdint.h>

#define SWIFT_METHOD __attribute__((swiftcall))
#define SELF __attribute__((swift_context))
#define LOCK "$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF"
#define UNLOCK "$s15Synchronization12_MutexHandleV11_unlockSlowyyF"

typedef SWIFT_METHOD void Lock(uint32_t thread, SELF void *mutex);
typedef SWIFT_METHOD void Unlock(SELF void *mutex);

static Lock *real_lock;
static Unlock *real_unlock;

__attribute__((constructor)) static void find_originals(void) {
    real_lock = (Lock *)dlsym(RTLD_NEXT, LOCK);
    real_unlock = (Unlock *)dlsym(RTLD_NEXT, UNLOCK);
}

SWIFT_METHOD void lock(uint32_t thread, SELF void *mutex) __asm__(LOCK);
SWIFT_METHOD void lock(uint32_t thread, SELF void *mutex) {
    real_lock(thread, mutex);
    __tsan_acquire(mutex);
}

SWIFT_METHOD void unlock(SELF void *mutex) __asm__(UNLOCK);
SWIFT_METHOD void unlock(SELF void *mutex) {
    __tsan_release(mutex);
    real_unlock(mutex);
}

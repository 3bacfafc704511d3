#ifndef C_PRESENT_RUN_H
#define C_PRESENT_RUN_H

#include <stdbool.h>
#include <stdint.h>

/// Sets the name of the calling thread's current run; null clears it.
///
/// If the thread crashes, the process prints the name before it exits. The name is a command that reproduces the run,
/// and is truncated to 1,000 bytes.
void set_present_run(const char *_Nullable name);

/// Returns the name of the calling thread's current run, or null if there is none.
const char *_Nullable present_run(void);

enum trap_kind { trap_kind_failed_check, trap_kind_stack_overflow, trap_kind_endless_loop };
enum { trap_frame_limit = 64 };

/// Why `call_guarded`, which only Swift can declare, has abandoned a call.
struct trap {
    enum trap_kind kind;
    /// What the Swift runtime would have printed; empty in optimised code.
    char message[1024];
    /// The addresses of the abandoned frames in the executable, innermost first.
    uintptr_t frames[trap_frame_limit];
    int frame_count;
};

/// Returns the calling thread's last trap, and the arrays in it as pointers.
const struct trap *_Nonnull last_trap(void);
const char *_Nonnull last_trap_message(void);
const uintptr_t *_Nonnull last_trap_frames(void);

/// Notes that the calling thread's guarded call is not in an endless loop.
void note_progress(void);

/// Sets a function that resets a thread's own state after each of its traps.
void set_trap_clean_up(void (*_Nonnull action)(void));

/// Returns what `addr2line -a -f -i` prints for the frames of a trap, which the caller frees; null without such a tool.
char *_Nullable symbolize(const uintptr_t *_Nonnull frames, int count);

/// Sets whether MeshCodable may reuse the results of encoding and decoding on the calling thread; at first it may not.
///
/// The switch is here because the command does not link MeshCodable.
void set_coding_cached(bool is_cached);

/// Returns whether MeshCodable may reuse results on the calling thread.
bool is_coding_cached(void);

/// Gives the calling thread its cache of those results, which is passed to `release` when the thread ends.
void set_coding_cache(void *_Nonnull cache, void (*_Nonnull release)(void *_Nonnull));

/// Returns the calling thread's cache, or null if it has none.
void *_Nullable coding_cache(void);

#endif

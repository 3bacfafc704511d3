// What the files of this target share.

#include <signal.h>
#include <stdbool.h>

// Installs the handler of crashes, and gives the calling thread a stack for it.
void handle_crashes(void);

// Abandons the thread's guarded call if the signal is one of its traps, and then does not return.
//
// Returns true if the thread must first go on for a while, and false for a crash.
bool leave_guarded_call(int signal_number, const siginfo_t *info, void *context);

// Drops the thread's cache without releasing it, because an abandoned call may have been changing it.
void forget_coding_cache(void);

// The file that contains the code under test; empty if unknown.
const char *program_path(void);

#ifndef C_NODE_THREAD_H
#define C_NODE_THREAD_H

#include <stdint.h>

/// The per-thread state from which the interposed system calls return a simulated node's time and random numbers.
struct node_thread {
    /// The executor of the node that is running on this thread; null if there is none.
    const void *_Nullable kernel;
    /// The monotonic clock, in nanoseconds.
    int64_t elapsed;
    /// The node's wall clock, in nanoseconds.
    int64_t wall;
    /// The clock reads left to a crashed node's tasks before the thread is abandoned; 0 means no limit.
    int64_t patience;
};

/// The callbacks from the hooks into the Swift executor.
struct node_calls {
    /// Enqueues a runnable job.
    void (*_Nonnull enqueue)(const void *_Nonnull kernel, void *_Nonnull job);
    /// Generates a random number.
    uint64_t (*_Nonnull draw)(const void *_Nonnull kernel);
    /// Called for each new unstructured task.
    void (*_Nonnull adopt)(const void *_Nonnull kernel, void *_Nonnull task);
    /// Called when a task of a crashed node does not finish, just before its thread is blocked permanently.
    void (*_Nonnull give_up)(void);
    /// Called when a task starts something that runs in real time.
    void (*_Nonnull leave)(const char *_Nonnull deed);
};

/// Returns the state of the calling thread.
struct node_thread *_Nonnull node_thread(void);

/// Signals that a node's turn begins or ends on the calling thread.
void node_turn(void);

/// Returns the number of unfinished work items that nodes submitted to Dispatch.
long node_work_count(void);

/// Installs the runtime hooks. Stops the process with the name of any symbol that the Swift runtime lacks.
void node_thread_attach(struct node_calls calls);

/// Stops the process with a message that completes the sentence "this Swift runtime ...".
__attribute__((noreturn)) void node_thread_stop(const char *_Nonnull problem);

/// Cancels a task.
void node_task_cancel(void *_Nonnull task);

/// Returns whether a task has a reference besides the caller's, as it does until it finishes.
int node_task_is_alive(void *_Nonnull task);

#endif

#ifndef C_NODE_THREAD_H
#define C_NODE_THREAD_H

#include <stdint.h>

/// What a thread is to the tasks that run on it: while it runs those of a simulated node, the process answers them with
/// the node's time and random numbers.
struct node_thread {
    /// What runs the tasks; null on every other thread.
    const void *_Nullable kernel;
    /// A simulated process that has the thread for a while, with the same clocks; null without one.
    const void *_Nullable process;
    /// Nanoseconds on a clock that nobody sets.
    int64_t elapsed;
    /// Nanoseconds on the clock of the node.
    int64_t wall;
    /// How often the tasks of a crashed node may still read the clock before the thread is given up; 0 without a limit.
    int64_t patience;
    /// The state of the random numbers of `process`.
    uint64_t chance;
};

/// What the tasks on the thread of a node ask for.
struct node_calls {
    /// Takes a job that is ready.
    void (*_Nonnull enqueue)(const void *_Nonnull kernel, void *_Nonnull job);
    /// Draws a random number.
    uint64_t (*_Nonnull draw)(const void *_Nonnull kernel);
    /// Learns of a new task that is no child of another.
    void (*_Nonnull adopt)(const void *_Nonnull kernel, void *_Nonnull task);
    /// Learns that a task of a crashed node does not end, and keeps its thread for ever.
    void (*_Nonnull give_up)(void);
    /// Learns that a task starts something that lives in real time.
    void (*_Nonnull leave)(const char *_Nonnull deed);
};

/// The calling thread.
struct node_thread *_Nonnull node_thread(void);

/// Says that a turn of a node begins or ends on the calling thread.
void node_turn(void);

/// How much work that nodes gave to Dispatch has not ended.
long node_work_count(void);

/// Prepares the process. Returns what the Swift runtime lacks; null if it has everything.
const char *_Nullable node_thread_attach(struct node_calls calls);

/// Cancels a task.
void node_task_cancel(void *_Nonnull task);

/// Whether somebody but the caller keeps a task, because it has not ended.
int node_task_is_alive(void *_Nonnull task);

#endif

// The system's SQLite, 3.37 or later.
#ifndef MESH_SQLITE_H
#define MESH_SQLITE_H
#if !__has_include(<sqlite3.h>)
#error "SQLite's headers are missing; on Debian and Ubuntu: apt-get install libsqlite3-dev"
#endif
#include <linux/stat.h>
#include <sqlite3.h>
#include <sys/syscall.h>

#define MESH_OLDEST_SQLITE 3037000
#if SQLITE_VERSION_NUMBER < MESH_OLDEST_SQLITE
#error "MeshTables needs SQLite 3.37 or later; see docs/guides/installing.md"
#endif

// Swift imports neither macros that compute something nor functions with a variable number of arguments.

static const int mesh_refused_by_trigger = SQLITE_CONSTRAINT_TRIGGER;
static const int mesh_refused_by_hook = SQLITE_CONSTRAINT_COMMITHOOK;

static inline int mesh_bind_text(sqlite3_stmt *statement, int place, const void *text, sqlite3_uint64 count) {
    return sqlite3_bind_text64(statement, place, count ? text : "", count, SQLITE_TRANSIENT, SQLITE_UTF8);
}

static inline int mesh_bind_blob(sqlite3_stmt *statement, int place, const void *blob, sqlite3_uint64 count) {
    return sqlite3_bind_blob64(statement, place, count ? blob : "", count, SQLITE_TRANSIENT);
}

static inline void mesh_result_text(sqlite3_context *context, const void *text, sqlite3_uint64 count) {
    sqlite3_result_text64(context, count ? text : "", count, SQLITE_TRANSIENT, SQLITE_UTF8);
}

static inline void mesh_result_blob(sqlite3_context *context, const void *blob, sqlite3_uint64 count) {
    sqlite3_result_blob64(context, count ? blob : "", count, SQLITE_TRANSIENT);
}

static inline void mesh_enable_triggers(sqlite3 *database, int isOn) {
    sqlite3_db_config(database, SQLITE_DBCONFIG_ENABLE_TRIGGER, isOn, (int *)0);
}

// Turns foreign keys on or off, or leaves them with -1, and returns their state; a pragma would expire all statements.
static inline int mesh_enable_foreign_keys(sqlite3 *database, int isOn) {
    int state = 0;
    sqlite3_db_config(database, SQLITE_DBCONFIG_ENABLE_FKEY, isOn, &state);
    return state;
}

// Saves a lock per allocation; it has no effect once SQLite is in use.
static inline void mesh_disable_memory_statistics(void) { sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); }

extern long syscall(long number, ...);

// The Unix time in milliseconds at which the file at an absolute path was created, or 0 if that is unknown.
static inline long long mesh_creation_time(const char *path) {
    struct statx status;
    if (syscall(SYS_statx, -1, path, 0, STATX_BTIME, &status) != 0 || !(status.stx_mask & STATX_BTIME)) return 0;
    return status.stx_btime.tv_sec * 1000 + status.stx_btime.tv_nsec / 1000000;
}
#endif

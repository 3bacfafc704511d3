// Loads libnice and usrsctp.
#include <dlfcn.h>
#include <stdio.h>

#include "Connection.h"

struct mesh_rtc_libraries mesh_rtc_libraries;

#define LOAD_FUNCTION(result, name, parameters) &&(LIB.name = (result(*) parameters)dlsym(library, #name))

// Neither library is ever closed: GLib's types cannot be unregistered.
static bool load_nice(const char *name) {
    void *library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    return library NICE_FUNCTIONS(LOAD_FUNCTION);
}

static bool load_sctp(const char *name) {
    void *library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    return library SCTP_FUNCTIONS(LOAD_FUNCTION);
}

int mesh_rtc_load(const char *nice, const char *sctp, char *reason, size_t capacity) {
    int failed = !load_nice(nice) ? 1 : !load_sctp(sctp) ? 2 : 0;
    if (failed) {
        const char *text = dlerror();
        snprintf(reason, capacity, "%s", text ? text : "a function is missing");
        return failed;
    }
    LIB.context = LIB.g_main_context_new();
    mesh_sctp_initialize();
    return 0;
}

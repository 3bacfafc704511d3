// Appends all that a node writes into each TLS session to a file of its own, in the folder MESH_CAPTURE.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int SSL_write(SSL *session, const void *bytes, int count) {
    int (*original)(SSL *, const void *, int) = dlsym(RTLD_NEXT, "SSL_write");
    int written = original(session, bytes, count);
    if (written <= 0) return written;
    unsigned long long name;
    SSL_get_client_random(session, (unsigned char *)&name, sizeof name);
    char path[4096];
    snprintf(path, sizeof path, "%s/%d-%llx", getenv("MESH_CAPTURE"), getpid(), name);
    FILE *file = fopen(path, "a");
    if (!file || fwrite(bytes, 1, written, file) != (size_t)written || fclose(file)) abort();
    return written;
}

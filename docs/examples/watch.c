/* watch PREFIX HOST PORT [HOST PORT]...: prints each change of the keys with a prefix, once and in
 * order, while replicas come and go. It uses nothing of rkv but kv.x:
 *
 *     cp /usr/local/include/rpcsvc/kv.x . && rpcgen -M kv.x
 *     gcc -I/usr/include/tirpc -o watch watch.c kv_clnt.c kv_xdr.c -ltirpc
 *     ./watch user/ 127.0.0.1 7411
 */
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "kv.h"

static void print_events(const kv_watch_ok *ok)
{
    for (u_int i = 0; i < ok->events.events_len; ++i) {
        const kv_event *event = &ok->events.events_val[i];
        printf("%llu %s %.*s\n", (unsigned long long)event->revision,
               event->entry.present ? "put" : "del", (int)event->key.kv_key_len,
               event->key.kv_key_val);
    }
    fflush(stdout);
}

/* Calls WATCH until that fails. `watch` says where to go on. */
static kv_status follow(CLIENT *client, kv_watch_args *watch)
{
    struct timeval patience = {.tv_sec = watch->wait_ms / 1000 + 2};    /* a replica may hang */
    kv_status status = KV_OK;

    clnt_control(client, CLSET_TIMEOUT, (char *)&patience);
    while (status == KV_OK) {
        kv_watch_result result = {0};
        status = watch_1(watch, &result, client) == RPC_SUCCESS ? result.status : KV_UNAVAILABLE;
        if (status == KV_OK) {
            print_events(&result.kv_watch_result_u.ok);
            watch->from = result.kv_watch_result_u.ok.next;
            watch->skip = result.kv_watch_result_u.ok.next_skip;
        }
        clnt_freeres(client, (xdrproc_t)xdr_kv_watch_result, (caddr_t)&result);
    }
    return status;
}

static kv_status follow_at(const char *host, const char *port, kv_watch_args *watch)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;
    kv_status status = KV_UNAVAILABLE;

    if (getaddrinfo(host, port, &hints, &found) != 0)
        return status;
    int fd = socket(found->ai_family, SOCK_STREAM, 0);
    struct netbuf address = {found->ai_addrlen, found->ai_addrlen, found->ai_addr};
    CLIENT *client = clnt_vc_create(fd, &address, KV_PROG, KV_V1, 0, 0);    /* connects */
    if (client != NULL) {
        status = follow(client, watch);
        clnt_destroy(client);
    }
    close(fd);
    freeaddrinfo(found);
    return status;
}

int main(int argc, char **argv)
{
    int servers = (argc - 2) / 2, gone = 0;

    if (servers < 1)
        return 2;
    /* The range ends before the prefix with its last byte raised. Text has no byte 0xff. */
    u_int size = strlen(argv[1]);
    char *end = strdup(argv[1]);
    if (size > 0)
        ++end[size - 1];
    kv_watch_args watch = {.first = {size, argv[1]}, .end = {size, end}, .wait_ms = 5000};

    signal(SIGPIPE, SIG_IGN);
    for (int i = 0; gone < servers; i = (i + 1) % servers) {
        kv_status status = follow_at(argv[2 + i * 2], argv[3 + i * 2], &watch);
        if (status != KV_UNAVAILABLE && status != KV_BUSY && status != KV_REVISION_GONE)
            return status;
        gone = status == KV_REVISION_GONE ? gone + 1 : 0;   /* another replica may have it */
        usleep(100000);
    }
    fprintf(stderr, "no replica has the history any more\n");
    return 3;
}

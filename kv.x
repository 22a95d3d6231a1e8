/*
 * kv.x - the wire contract of rkv, a replicated key-value store that speaks ONC RPC.
 *
 * This file is the whole interface. A client can be written in any language that has an rpcgen, or
 * a socket and an implementation of RFC 5531 and RFC 4506. Two programs are defined:
 *
 *   KV_PROG       0x20006b76 (536898422)  calls of clients, at any replica    default port 7411
 *   KV_PEER_PROG  0x20006b77 (536898423)  calls between replicas              default port 7412
 *
 * Procedure 0 of each program does nothing, takes nothing and returns nothing: a probe.
 *
 * The two versions of KV_PROG
 *
 * Both have the same procedures and types. Version 1 has the limits KV_KEY_MAX, KV_VALUE_MAX and so
 * on. Version 2 (KV_FEATURE_LARGE) has the limits KV_LARGE_* in their place, under replication
 * paxos. A record of version 2 has up to 8 MiB.
 *
 * - Version 1 never returns a key or value over its limits, and never leaves one out. A GET, TXN,
 *   RANGE or LEASE_READ whose answer would have one is KV_OVER_LIMIT. A WATCH ends before it, and
 *   the next WATCH is KV_INVALID. The reason names the key. Deletes and overwrites work.
 *
 * Rules for all procedures
 *
 * - Keys and values are opaque: any bytes, NUL included. A key has 1 to KV_KEY_MAX bytes, a value 0
 *   to KV_VALUE_MAX. A longer one is KV_OVER_LIMIT. Beyond the limits of version 2, or at a server
 *   without it, it does not decode (GARBAGE_ARGS).
 * - Every outcome of an operation is a kv_status in the result, never an RPC error. The RPC error
 *   SYSTEM_ERR means that the outcome is unknown. Every other RPC error means that the call was not
 *   run.
 * - Every result is a union switched on its status. A client must have a default arm: a status that
 *   it does not know is a failure, and a kv_failure follows it.
 * - The encoding of a type never changes. A later release adds fields in the `extension` of
 *   an argument or a result: its type becomes a union of its own, and case 0 of that union stays
 *   void. A comment with a KV_FEATURE_* marks what not every release has. A server without that bit
 *   in the counter `features` of STATUS answers PROC_UNAVAIL or GARBAGE_ARGS.
 * - Calls on one connection may be pipelined; they may run and be answered in any order.
 *   Replies are matched by xid.
 * - Both programs are served over TCP. KV_PROG is also served over UDP, at the same port. Over UDP
 *   a call and its reply have at most 1232 bytes each, RPC header included: that fits the smallest
 *   IPv6 packet. If either is longer, the status is KV_USE_TCP: the call was not run, or it changes
 *   nothing and its result is too long. Every result of PUT and DEL fits.
 * - A client that gets no reply over UDP sends the same bytes again, from the same port. A replica
 *   remembers each PUT, DEL, TXN, LEASE_GRANT and LEASE_REVOKE that it received over UDP, by the
 *   sender and all the bytes, together with the reply. It does not run a copy: the copy gets the
 *   reply of the first call, whatever its status, and no reply while the first call is being run. A
 *   client that has a reply and wants to try again draws another xid.
 * - A replica forgets such a call 60 seconds after its reply, or when 8192 later calls or 16 MiB of
 *   them have been answered. It forgets all of them when it is restarted. Other replicas never knew
 *   them. A copy that arrives after that, or at another replica, is run. Under replication paxos
 *   and 2pc, a write with a client in its operation id is still applied only once. Any other PUT or
 *   TXN (an increment, too) may then happen more than once, and a DEL that removed a key may be
 *   answered KV_NOT_FOUND.
 * - Credentials AUTH_NONE and AUTH_SYS are accepted; others are refused with AUTH_REJECTEDCRED.
 * - A replica may offer TLS (RFC 9289). If it requires TLS, a call without it is refused with
 *   AUTH_TOOWEAK, except for procedure 0, and UDP is closed.
 * - A replica may have access rules. A call that they do not allow is KV_DENIED, whether or not its
 *   keys exist. docs/security.txt has the rights that each call needs.
 * - Without rules, the caller's address decides. A private one may read and write, and a public one
 *   gets KV_DENIED. Over UDP that refusal is no longer than the call, so its reason may be cut off.
 */

/* ---- limits ---------------------------------------------------------------------------- */

const KV_KEY_MAX = 1024;            /* bytes of a key */
const KV_VALUE_MAX = 1048576;       /* bytes of a value: 1 MiB */
const KV_REASON_MAX = 511;          /* bytes of a reason */
const KV_HOST_MAX = 255;            /* bytes of a host name or address */
const KV_NAME_MAX = 63;             /* bytes of the name of a role, protocol, version or counter */
const KV_REPLICAS_MAX = 16;         /* replicas in one cluster */
const KV_COUNTERS_MAX = 64;         /* counters in one STATUS */
const KV_CLUSTER_ID_SIZE = 16;      /* bytes of a cluster's id */
const KV_STATE_HASH_SIZE = 16;      /* bytes of a state hash */
const KV_COMMAND_MAX = 1114112;     /* bytes of a kv_command_body: a value and 64 KiB */
const KV_COMPARES_MAX = 64;         /* compares of one transaction */
const KV_STEPS_MAX = 64;            /* steps of one branch of a transaction */
const KV_STEPS_RESULT_MAX = 1114112;    /* bytes of the results of a transaction's steps */
const KV_TXN_VALUES_MAX = 16777216; /* bytes of all values that a transaction reads: of the keys in
                                       both branches that it compares, adds to, appends to or
                                       returns */
const KV_DEL_RANGE_MAX = 10000;     /* keys that one transaction removes by ranges */
const KV_ENTRIES_MAX = 10000;       /* entries of one page */
const KV_PAGE_MAX = 1048576;        /* bytes of the keys and values of one page, or one entry */
const KV_TOKEN_MAX = 1280;          /* bytes of a token */
const KV_BATCH_MAX = 512;           /* commands in one message between replicas */
const KV_VOTES_MAX = 8192;          /* votes in one promise */
const KV_FETCHED_MAX = 4096;        /* values in one answer to KV_PHASE_PAXOS_FETCH */
const KV_TXN_KEYS_MAX = 64;         /* keys that one transaction locks */
const KV_DECISIONS_MAX = 4096;      /* outcomes in one KV_PHASE_TXN_DECIDE */
const KV_QUERIES_MAX = 512;         /* transactions in one KV_PHASE_TXN_QUERY */
const KV_IN_DOUBT_MAX = 16;         /* transactions in doubt in one STATUS */
const KV_WAIT_MS_MAX = 20000;       /* of one WATCH; the stubs of rpcgen wait 25 s for an answer */
const KV_LEASES_MAX = 1000000;      /* leases in one cluster */
const KV_LEASE_KEYS_MAX = 10000;    /* keys on one lease */
const KV_RENEW_MAX = 1024;          /* leases in one LEASE_RENEW */

/* Version 2. */
const KV_LARGE_KEY_MAX = 4096;
const KV_LARGE_VALUE_MAX = 3145728;         /* 3 MiB */
const KV_LARGE_COMMAND_MAX = 3211264;       /* a value and 64 KiB */
const KV_LARGE_COMPARES_MAX = 256;
const KV_LARGE_STEPS_MAX = 128;
const KV_LARGE_STEPS_RESULT_MAX = 3211264;
const KV_LARGE_TOKEN_MAX = 4352;

/* ---- shared by both programs ------------------------------------------------------------- */

/*
 * Room for later releases, see the rules above. The second arm is never sent. It is there because a
 * union that has only void arms becomes an empty union in kv.h, and C and C++ do not agree on the
 * size of an empty union.
 */
union kv_extension switch (unsigned int revision) {
case 0:
    void;
case 0x7fffffff:
    unsigned int never_sent;
};

/* How a call ended. The numbers up to 8 are also the exit statuses of the rkv command. */
enum kv_status {
    KV_OK = 0,
    KV_NOT_FOUND = 1,               /* there is no such key, or no such lease */
    KV_INVALID = 2,                 /* the request is not valid; nothing happened */
    KV_UNAVAILABLE = 3,             /* not possible now, see the reason; nothing happened */
    KV_UNKNOWN = 4,                 /* it may have happened, or may yet */
    KV_DENIED = 5,                  /* the caller may not do this; nothing happened */
    KV_OVER_LIMIT = 6,              /* over a limit that the reason names; nothing happened */
    KV_ERROR = 7,                   /* the replica failed, see the reason */
    KV_PARTLY_APPLIED = 8,          /* replication `forward`: applied at some replicas, not at
                                       all; `redis`: too few copies were confirmed in time */
    KV_BUSY = 9,                    /* the replica is overloaded or stopping; nothing happened */
    KV_WRONG_CLUSTER = 10,          /* between replicas: the sender belongs to another cluster */
    KV_WRONG_REPLICA = 11,          /* between replicas: the receiver is not the replica that was
                                       meant */
    KV_WRONG_REPLICATION = 12,      /* between replicas: the receiver has another protocol, lease or
                                       coordinator */
    KV_USE_TCP = 13,                /* too long for UDP, see above; nothing happened */
    KV_EXPIRED = 14,                /* the epoch of the operation id is over: the operation was not
                                       run now, and it is not known any more whether it was run
                                       before */
    KV_REVISION_GONE = 15,          /* the state that a listing continues from is not kept any more;
                                       list again from the beginning. Replication `redis`: the store
                                       has lost writes that the client has seen (`seen`); nothing
                                       happened, and the client may go on from the position in the
                                       extension of the failure. WATCH, and RANGE at a revision:
                                       this replica has not kept that history; another one may */
    KV_REMOVED = 16                 /* between replicas: the sender is not a member any more */
};

typedef opaque kv_key<KV_LARGE_KEY_MAX>;
typedef opaque kv_value<KV_LARGE_VALUE_MAX>;
typedef string kv_reason<KV_REASON_MAX>;
typedef string kv_host<KV_HOST_MAX>;
typedef string kv_name<KV_NAME_MAX>;
typedef unsigned hyper kv_features; /* KV_FEATURE_* */
typedef unsigned hyper kv_lease_id; /* 0: no lease */

/*
 * Names one write, so that it is applied once even if it is sent several times. `client` is a
 * number that the client drew at random, with the top bit clear. It is a secret: whoever knows it
 * can fetch the client's results. 0 means that the client has no number; then each copy that
 * arrives is run. `sequence` counts the client's writes, from the
 * number that SESSION returned. `first_outstanding` is the lowest sequence whose result the client
 * still waits for. A retry carries the same client and sequence. It may go to any replica, and gets
 * the result of the first copy, also after a restart of all replicas.
 *
 * Epochs bound how long results are kept. The upper 32 bits of a sequence are the epoch in which
 * its session was opened. Results are kept for the current epoch and the one before. An operation
 * of an older epoch is KV_EXPIRED and never run. An operation whose epoch is later than the next
 * one is KV_INVALID.
 *
 * The cluster begins a new epoch with a write of its own, which has a place in the order of all
 * writes. A leader (2pc: a coordinator) does so when the current epoch has lasted for rkvd
 * --epoch-s while it led. Any replica does so when the room for results is scarce, but not before
 * the epoch has lasted 10 seconds, or a tenth of --epoch-s if that is less. Then a client asks
 * SESSION again, and counts on from there; writes that it sent before and still waits for keep
 * their sequence. A caller that has used up its share of that room gets KV_BUSY.
 *
 * When there is no room left at all, a write is KV_BUSY under 2pc. Under paxos it is KV_UNKNOWN,
 * because another copy of it may still find room; a retry with the same id is applied once at most.
 * (src/store/machine/session_table.h says why this is right.)
 */
struct kv_operation_id {
    unsigned hyper client;
    unsigned hyper sequence;
    unsigned hyper first_outstanding;
};

const KV_CAUSE_FULL = 1;            /* KV_OVER_LIMIT: the data is at its limit of size, see LIMIT */
const KV_CAUSE_STOPPING = 2;        /* KV_BUSY: the replica runs no later call of this connection */

union kv_failure_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    unsigned hyper position;        /* of a GET or DEL that is KV_NOT_FOUND, if the extension of its
                                       arguments is not case 0: as in kv_get_ok and kv_del_ok, for a
                                       later sequential read. Of KV_REVISION_GONE: where the client
                                       may go on, if its call had a `seen` */
case 2:
    unsigned hyper oldest;          /* KV_FEATURE_WATCH: of KV_REVISION_GONE from WATCH, or from
                                       RANGE at a revision: the first revision in the history */
case 3:
    unsigned int cause;             /* only in version 2: KV_CAUSE_*, or one of a later release */
};

/* Why a call failed: one line for people, and the id of the replica that answered. */
struct kv_failure {
    kv_reason reason;
    unsigned int replica;
    kv_failure_extension extension;
};

/*
 * How the replicas of a cluster agree on writes; fixed when the cluster is created.
 * docs/replication.txt says what each of them promises.
 */
enum kv_replication {
    KV_REPLICATION_FORWARD = 1,     /* "forward": every write goes to all replicas, no rollback */
    KV_REPLICATION_PAXOS = 2,       /* "paxos": a majority agrees on one order of all writes */
    KV_REPLICATION_2PC = 3,         /* "2pc": two-phase commit, at every replica or at none */
    KV_REPLICATION_REDIS = 4,       /* "redis": the data is in Redis, and each replica is a gateway
                                       to it */
    KV_REPLICATION_REDIS_CLUSTER = 5    /* "redis-cluster": the same with a Redis Cluster. Calls are
                                       offered as under 2pc */
};

/* ---- PUT: set a key to a value --------------------------------------------------------- */

/* Only for a replica whose SESSION says KV_REPLICATION_REDIS: the highest position of any result so
   far. If the store has lost that state, the write is KV_REVISION_GONE. */
union kv_put_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    unsigned hyper seen;
};

struct kv_put_args {
    kv_operation_id operation;
    kv_key key;
    kv_value value;
    kv_put_extension extension;
};

struct kv_put_ok {
    unsigned hyper key_version;     /* how often the key was put since it was created: 1 for a new
                                       key */
    unsigned hyper position;        /* of this write: under paxos its slot, else its number at the
                                       replica that answers */
    kv_extension extension;
};

/* The write is on disk at all replicas but these; at these it may be missing. */
struct kv_partly_applied {
    unsigned int missing<KV_REPLICAS_MAX>;
    kv_reason reason;
    kv_extension extension;
};

union kv_put_result switch (kv_status status) {
case KV_OK:
    kv_put_ok ok;
case KV_PARTLY_APPLIED:
    kv_partly_applied partly;
default:
    kv_failure failure;
};

/* ---- GET: the value of a key ----------------------------------------------------------- */

/* Which writes a read must see. */
enum kv_consistency {
    KV_LINEARIZABLE = 0,            /* every write that was acknowledged before the call */
    KV_SEQUENTIAL = 1,              /* every write up to the slot `seen` at least, and no older
                                       state than the one that the reader saw there. Read from the
                                       state of this replica. Needs replication paxos or redis */
    KV_EVENTUAL = 2                 /* the current state of this replica */
};

struct kv_read_options {
    kv_consistency consistency;
    unsigned hyper seen;            /* KV_SEQUENTIAL: the highest slot of any result so far. Under
                                       redis, all other reads may have it too */
    unsigned int max_staleness_ms;  /* KV_EVENTUAL: the read sees every write that was acknowledged
                                       at least this long ago; 0: no bound */
};

union kv_get_extension switch (unsigned int revision) {
case 0:
    void;                           /* KV_LINEARIZABLE */
case 1:
    kv_read_options options;
case 2:
    void;                           /* KV_LINEARIZABLE; KV_NOT_FOUND carries its position */
case 3:
    kv_read_options with_lease;     /* KV_FEATURE_LEASES: as case 1; return the key's lease too */
};

struct kv_get_args {
    kv_key key;
    kv_get_extension extension;
};

/*
 * Under replication paxos a revision is the slot of a write. Under the other protocols it is a
 * number of the answering replica's own, which means nothing at other replicas.
 */
struct kv_revisions {
    unsigned hyper created;         /* the write that created the key; 0: not known, written by a
                                       release that did not keep it */
    unsigned hyper modified;        /* the last write that changed the key */
};

struct kv_leased {
    kv_revisions revisions;
    kv_lease_id lease;
};

union kv_get_ok_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    kv_revisions revisions;         /* when the arguments have case 1 or 3 */
case 2:
    kv_leased leased;               /* when they have case 3, and the key has a lease */
};

struct kv_get_ok {
    kv_value value;
    unsigned hyper key_version;
    unsigned hyper position;        /* number of writes in the state that was read: under paxos the
                                       slot of the last one */
    kv_get_ok_extension extension;
};

union kv_get_result switch (kv_status status) {
case KV_OK:
    kv_get_ok ok;
default:
    kv_failure failure;             /* also for KV_NOT_FOUND */
};

/* ---- DEL: remove a key ----------------------------------------------------------------- */

union kv_del_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    void;                           /* KV_NOT_FOUND carries its position */
case 2:
    unsigned hyper seen;            /* as in kv_put_extension; KV_NOT_FOUND carries its position */
};

struct kv_del_args {
    kv_operation_id operation;
    kv_key key;
    kv_del_extension extension;
};

struct kv_del_ok {
    unsigned hyper key_version;     /* the version that the key had */
    unsigned hyper position;
    kv_extension extension;
};

union kv_del_result switch (kv_status status) {
case KV_OK:
    kv_del_ok ok;
case KV_PARTLY_APPLIED:
    kv_partly_applied partly;
default:
    kv_failure failure;             /* KV_NOT_FOUND: there was nothing to remove */
};

/* ---- REPLICAS: the replicas of the cluster ------------------------------------------------ */

struct kv_replicas_args {
    kv_extension extension;
};

struct kv_replica {
    unsigned int id;
    kv_host host;                   /* a name, an IPv4 or an IPv6 address */
    unsigned int client_port;
    unsigned int peer_port;
};

struct kv_replicas_ok {
    unsigned int self;              /* the id of the replica that answers */
    kv_replica replicas<KV_REPLICAS_MAX>;
    kv_extension extension;
};

union kv_replicas_result switch (kv_status status) {
case KV_OK:
    kv_replicas_ok ok;
default:
    kv_failure failure;
};

/* ---- MEMBERS, CHANGE_MEMBERS, JOIN: which replicas belong to the cluster ---------------------
 *
 * The cluster itself keeps the member list, from the first change on. Before, the replicas file has
 * the members. docs/operating.txt is the manual.
 *
 * The slot of a list is that of the write that made it. Under replication 2pc and forward, it is
 * the number of the list.
 */

const KV_DISK_ID_SIZE = 16;

struct kv_member {
    unsigned int id;                /* never given to another replica */
    kv_host host;
    unsigned int client_port;
    unsigned int peer_port;
    opaque disk[KV_DISK_ID_SIZE];   /* of its data directory; all 0: it has not joined yet */
    bool votes;                     /* if not, it receives the state first */
    unsigned int replaces;          /* the member that leaves when this one gets its vote, or 0 */
};

struct kv_member_list {
    unsigned hyper after;           /* the slot of the list that this one changes; 0: the first */
    unsigned int last_id;           /* the highest id that was ever given */
    unsigned int leader;            /* the replica that shall lead from now on; 0: any */
    kv_member members<KV_REPLICAS_MAX>;     /* by id */
};

struct kv_members_args {
    kv_extension extension;
};

struct kv_members_ok {
    unsigned hyper slot;            /* of this list; 0: it is from the replicas file */
    bool finished;                  /* a majority of these members knows the list; under replication
                                       2pc and forward, all that are up. Only then may a removed
                                       replica be switched off */
    kv_member_list list;
    unsigned int leader;            /* the id of the leader; 0: there is none */
    kv_extension extension;
};

union kv_members_result switch (kv_status status) {
case KV_OK:
    kv_members_ok ok;
default:
    kv_failure failure;
};

enum kv_member_change_kind {
    KV_MEMBER_ADD = 1,              /* names the address of a replica that may join */
    KV_MEMBER_REMOVE = 2,
    KV_MEMBER_MOVE = 3,             /* the replica has the same disk at another address */
    KV_MEMBER_LEAD = 4,             /* the replica becomes the leader; id 0: any other one */

    /* Under replication 2pc and forward, for a member that is off and never comes back. The others
       end its transactions: committed if all of them have voted yes, else aborted. */
    KV_MEMBER_REMOVE_LOST = 5,
    KV_MEMBER_REPLACE_LOST = 6      /* it leaves at once, and a new replica may join */
};

struct kv_member_address {
    kv_host host;
    unsigned int client_port;
    unsigned int peer_port;
};

/* A change that is in force already is a success. */
struct kv_change_members_args {
    kv_member_change_kind kind;
    unsigned int id;                /* of the member to remove or to move; KV_MEMBER_ADD: the one
                                       that the new replica replaces, or 0 */
    kv_member_address address;      /* for KV_MEMBER_ADD and KV_MEMBER_MOVE */
    kv_extension extension;
};

/* Transactions that a lost member has coordinated, and that were in doubt. */
struct kv_ended_transaction {
    kv_key key;                     /* the first one that it writes */
    bool committed;
};

const KV_ENDED_MAX = 64;

struct kv_ended_transactions {
    unsigned int count;             /* of all; those with a key here are the first ones */
    kv_ended_transaction ended<KV_ENDED_MAX>;
};

union kv_change_members_ok_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    kv_ended_transactions ended;    /* for KV_MEMBER_REMOVE_LOST and KV_MEMBER_REPLACE_LOST */
};

struct kv_change_members_ok {
    unsigned int id;                /* of the member that was added, removed or moved */
    unsigned hyper slot;            /* of the new list */
    kv_change_members_ok_extension extension;
};

union kv_change_members_result switch (kv_status status) {
case KV_OK:
    kv_change_members_ok ok;
default:
    kv_failure failure;
};

/* A host with rkvd --name asks for its place. The member finds or makes the row of that name, and
   replaces one that is down: src/server/joining/PROTOCOL.txt. No refusal is final. */
struct kv_named_join {
    kv_features features;           /* as in case 1 below */
    kv_member_address name;
    opaque cluster[KV_CLUSTER_ID_SIZE];     /* of the answers to GREET */
    unsigned hyper slot;            /* the highest in them. After a later list, no row is made */
    unsigned int lease_ms;
};

/* A new replica, whose address KV_MEMBER_ADD has named, shows its disk. It receives the state from
   another member, and gets its vote, by itself. */
union kv_join_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    kv_features features;           /* KV_FEATURE_LEASES. In the arguments: those of the new
                                       replica, which is KV_DENIED if it may not be a peer (see
                                       FEATURES). In the answer to such arguments: the level */
case 2:
    kv_named_join named;            /* KV_FEATURE_HOST_NAMES, under paxos. Only in the
                                       arguments, with a disk and id 0. The answer has case 1 */
};

struct kv_join_args {
    unsigned int id;                /* its number; 0: that of the only one that is to join, unless
                                       its host has only other addresses than the caller's */
    opaque disk[KV_DISK_ID_SIZE];   /* all 0: nothing changes, and the answer is the same */
    kv_join_extension extension;
};

struct kv_join_ok {
    opaque cluster[KV_CLUSTER_ID_SIZE];
    unsigned int id;
    kv_replication replication;
    unsigned int lease_ms;          /* it must have the same lease */
    unsigned hyper slot;            /* of the member list */
    kv_member_list list;
    kv_join_extension extension;
};

union kv_join_result switch (kv_status status) {
case KV_OK:
    kv_join_ok ok;
default:
    kv_failure failure;
};

/* ---- GREET (KV_FEATURE_HOST_NAMES) -----------------------------------------------------------
 *
 * A host with rkvd --name and an empty data directory asks the hosts of its --join what they are.
 * Such a host answers GREET too, and all other calls with KV_UNAVAILABLE. GREET needs no right, and
 * a replica answers also while it does not serve. A name here is HOST:PORT.
 */

struct kv_greet_args {
    kv_reason founder;              /* the caller's name, if it is founding; else empty */
    kv_extension extension;
};

enum kv_host_kind {
    KV_HOST_EMPTY = 1,              /* it has no replica */
    KV_HOST_FOUNDING = 2,           /* the same, but rkvd --init has told it to found a cluster */
    KV_HOST_REPLICA = 3
};

struct kv_greet_ok {
    kv_host_kind kind;
    kv_reason name;                 /* this and the disk: only of a host without a replica */
    opaque disk[KV_DISK_ID_SIZE];
    opaque cluster[KV_CLUSTER_ID_SIZE];     /* this and the slot: only of a replica */
    unsigned hyper slot;            /* of its member list; 0: it has none */
    kv_extension extension;
};

union kv_greet_result switch (kv_status status) {
case KV_OK:
    kv_greet_ok ok;
default:
    kv_failure failure;
};

/* ---- STATUS: the state of a replica --------------------------------------------------------- */

struct kv_status_args {
    bool state_hash;                /* hash the whole state: reads every key and value, which takes
                                       time. After a second, the hash ends if its client has closed
                                       its side of the connection */
    kv_extension extension;
};

/* Another replica as seen by the replica that answers. */
struct kv_peer {
    unsigned int id;
    bool up;                        /* it answers; if not, the reason says what failed and since
                                       when */
    kv_reason reason;
    unsigned hyper since_ms;        /* how long it has been up, or down */
};

/*
 * The counter named "features" has the bits below for what a server can do. Each release has all
 * bits of the one before, so their sum is a number that grows with the release. Over TCP,
 * "cluster_features" has the lowest such number of the server and its peers, or 0 while one is
 * down. rkvd(8) lists all counters.
 */
const KV_FEATURE_FEATURES = 1;      /* since 0.2.0: it has these two counters, and FEATURES */
const KV_FEATURE_STATE_CHANGES = 2; /* since 0.2.0: STATE_CHANGES */
const KV_FEATURE_WATCH = 4;         /* since 0.2.0: WATCH, and RANGE at a revision */
const KV_FEATURE_LEASES = 8;        /* since 0.2.0: LEASE_*, COMPACT and RAISE_LEVEL */
const KV_FEATURE_ACCESS = 16;       /* since 0.2.0: WHOAMI and HEALTH */
const KV_FEATURE_REPORT = 32;       /* since 0.2.0: REPORT */
const KV_FEATURE_LARGE = 64;        /* since 0.3.0: version 2 of KV_PROG, LIMIT and CANCEL */
const KV_FEATURE_RECENT = 128;      /* since 0.3.0: RECENT and PEER_RECENT */
const KV_FEATURE_TRACE = 256;       /* since 0.4.0: TRACE */
const KV_FEATURE_LEASE_TTL = 512;   /* since 0.4.0: LEASE_READ of a TTL alone */
const KV_FEATURE_NOTES = 1024;      /* since 0.4.0: NOTES and PEER_NOTES */
const KV_FEATURE_RESTORE = 2048;    /* since 0.4.0: RESTORE and PEER_RESTORE */
const KV_FEATURE_COUNTS = 4096;     /* since 0.4.0: RANGE counts a whole range */
const KV_FEATURE_UNDO = 8192;       /* since 0.4.0: TIMES, PURGE, and reads behind a compaction */
const KV_FEATURE_LINEAGE = 16384;   /* since 0.5.0: LINEAGE and PEER_LINEAGE */
const KV_FEATURE_MANY_TTLS = 32768; /* since 0.5.0: LEASE_READ of the TTLs of many leases */
const KV_FEATURE_REPLACED = 65536;  /* since 0.5.0: a WATCH of the replaced entries of one state */
const KV_FEATURE_ROOM = 131072;     /* since 0.5.0: TIMES tells the room of the history */
const KV_FEATURE_HOST_NAMES = 262144; /* since 0.5.0: GREET, and JOIN with a name */
const KV_FEATURE_STEPS = 524288;    /* since 0.5.0: WATCH names the step of each event */
const KV_FEATURE_VERSIONS = 1048576; /* since 0.6.0: RESTORE keeps versions; case 1 of LINEAGE */

struct kv_counter {
    kv_name name;
    unsigned hyper value;
};

/*
 * XXH3 with 128 bits, in canonical (big-endian) form, over every key in bytewise order, each as:
 * the key's length (8 bytes, big-endian), the key, its version (8), the value's length (8), the
 * value, and its lease (8) if it has one. Then over every lease in the order of the ids: id, time
 * to live in ms, and the revision of its last renewal (8 each), and its owner (as XDR) if it has
 * one. Replicas with equal keys, versions, values and leases have equal hashes.
 */
struct kv_state_hash {
    opaque hash[KV_STATE_HASH_SIZE];
    unsigned hyper position;        /* number of applied writes in the hashed state */
    unsigned hyper keys;            /* number of keys in it */
};

union kv_state_hash_if_asked switch (bool present) {
case TRUE:
    kv_state_hash state_hash;
case FALSE:
    void;
};

/* The number of a proposal. Of two ballots the one with the higher round is higher. 0 and 0:
   none. */
struct kv_ballot {
    unsigned hyper round;
    unsigned int replica;
};

/* Replication paxos. A slot is the place of a write in the order of all writes, from 1. */
struct kv_paxos_status {
    kv_ballot ballot;               /* of the leader: this replica, or the one that it follows; 0
                                       and 0: none */
    kv_ballot promised;             /* this replica accepts no ballot below it */
    unsigned hyper chosen;          /* every slot up to this one is known to be chosen */
    unsigned hyper synced;          /* the highest slot that this replica's log has on disk */
    unsigned hyper cut;             /* slots up to this one are truncated from the log: only the
                                       state has them */
    unsigned hyper lease_ms;        /* of a leader: for this long it may read without asking
                                       others */
    unsigned hyper elections;       /* leaders that this replica has heard of since it was
                                       started */
    unsigned hyper election_age_ms; /* time since it first heard of the last of them; 0: there was
                                       none */
    unsigned hyper log_bytes;       /* of the log on disk */
};

/* Names one attempt to commit a write at every replica. Never used twice. */
struct kv_txn_id {
    unsigned int coordinator;       /* the replica that began it */
    unsigned hyper incarnation;     /* of the coordinator, when it began the transaction */
    unsigned hyper number;          /* counts from 1 in each incarnation */
};

/*
 * A transaction that this replica has voted for, and whose outcome it does not know although it
 * should: the coordinator is down, or does not answer. The keys stay locked until another replica
 * tells the outcome.
 */
struct kv_txn_in_doubt {
    kv_txn_id id;
    kv_key key;                     /* the first key that it locks; empty except for admins */
    unsigned hyper since_ms;        /* time since this replica voted, or was started */
};

/* Replication 2pc. */
struct kv_twopc_status {
    unsigned int coordinator;       /* the replica that coordinates all writes; 0: each replica
                                       coordinates those that it is asked for */
    unsigned hyper waiting;         /* writes of clients that wait for a lock, or for another
                                       attempt */
    unsigned hyper voting;          /* writes sent to the other replicas and not decided yet */
    unsigned hyper unfinished;      /* commits that not every replica has acknowledged */
    unsigned hyper prepared;        /* transactions of other coordinators that have locks here or
                                       wait for them */
    unsigned hyper in_doubt_count;
    kv_txn_in_doubt in_doubt<KV_IN_DOUBT_MAX>;  /* the oldest ones, oldest first */
    unsigned hyper conflicts;       /* attempts aborted in favour of an older write, since the
                                       start */
    unsigned hyper aborted;         /* writes aborted because a replica did not vote, since the
                                       start */
    unsigned hyper log_bytes;       /* of the log on disk */
};

union kv_protocol_status switch (kv_replication replication) {
case KV_REPLICATION_PAXOS:
    kv_paxos_status paxos;
case KV_REPLICATION_2PC:
    kv_twopc_status twopc;
default:
    void;
};

struct kv_status_ok {
    opaque cluster[KV_CLUSTER_ID_SIZE];
    unsigned int replica;
    unsigned hyper incarnation;     /* how often this replica was started; not the id of a start
                                       that kv_envelope has under this name */
    kv_name replication;            /* "forward", "paxos", "2pc", "redis", "redis-cluster" */
    kv_name role;                   /* "replica"; of paxos: "leader", "follower", "candidate"; of
                                       2pc: "coordinator" where it is the only one; of redis:
                                       "gateway" */
    unsigned int leader;            /* the id of the leader; 0: there is none, or none is needed */
    unsigned hyper applied;         /* writes applied to the state */
    unsigned hyper durable;         /* writes in the state on disk; under paxos and 2pc the log has
                                       the others */
    kv_protocol_status protocol;
    kv_reason trouble;              /* a problem that needs an operator; mostly empty */
    unsigned hyper keys;            /* under redis: as Redis last reported it */
    kv_name software;               /* version of the program */
    unsigned hyper uptime_ms;
    kv_peer peers<KV_REPLICAS_MAX>;
    kv_counter counters<KV_COUNTERS_MAX>;
    kv_state_hash_if_asked state_hash;
    kv_extension extension;
};

union kv_status_result switch (kv_status status) {
case KV_OK:
    kv_status_ok ok;
default:
    kv_failure failure;
};

/* ---- SESSION: the first sequence of a client ---------------------------------------------- */

struct kv_session_args {
    kv_extension extension;
};

struct kv_session_ok {
    unsigned hyper first_sequence;  /* of the epoch that this replica knows; see kv_operation_id.
                                       Nothing is kept for a session until its first write */
    kv_replication replication;     /* under forward, operation ids do not protect from
                                       duplicates */
    kv_extension extension;
};

union kv_session_result switch (kv_status status) {
case KV_OK:
    kv_session_ok ok;
default:
    kv_failure failure;
};

/* ---- TXN: several keys, compared and changed at once --------------------------------------
 *
 * If every compare holds, the steps of `then` are executed, else those of `otherwise`. They are
 * executed in order, each step sees the changes of those before it, and all of them have one place
 * in the order of writes. If a step fails, the transaction changes nothing. A step fails with
 * KV_INVALID when it increments a value that is not a number, and with KV_OVER_LIMIT when a value
 * or the results become too long.
 *
 * A transaction without a step that writes is a read: it needs no operation id, and has the
 * consistency that it asks for. Replication forward has no transactions. Under 2pc a transaction
 * locks all its keys, has at most KV_TXN_KEYS_MAX of them, and cannot use revisions or
 * KV_STEP_DEL_RANGE.
 *
 * Over UDP, a transaction that writes is KV_USE_TCP, and is not run, when its results might be too
 * long for a datagram: when it wants an entry or a value, or has more than 32 steps in a branch. So
 * KV_USE_TCP always means that the writes were not run.
 */

enum kv_compare_target {
    KV_COMPARE_EXISTS = 1,          /* 1 if the key is there, else 0 */
    KV_COMPARE_VERSION = 2,         /* of a missing key: 0 */
    KV_COMPARE_CREATED = 3,         /* revision that created the key; of a missing key: 0 */
    KV_COMPARE_MODIFIED = 4,        /* revision that changed it last; of a missing key: 0 */
    KV_COMPARE_VALUE = 5,           /* bytewise; a missing key fulfils KV_NOT_EQUAL only */
    KV_COMPARE_LEASE = 6            /* KV_FEATURE_LEASES: its id; of a missing key, or without: 0 */
};

enum kv_relation {
    KV_EQUAL = 1,
    KV_NOT_EQUAL = 2,
    KV_LESS = 3,
    KV_GREATER = 4
};

/* The value or number that the target is compared with. */
union kv_operand switch (kv_compare_target target) {
case KV_COMPARE_VALUE:
    kv_value value;
default:
    unsigned hyper number;
};

struct kv_compare {
    kv_key key;
    kv_relation relation;           /* of the key's target to the operand */
    kv_operand operand;
};

enum kv_step_kind {
    KV_STEP_GET = 1,
    KV_STEP_PUT = 2,
    KV_STEP_DEL = 3,
    KV_STEP_INCR = 4,               /* adds to a signed 64-bit decimal number; a missing key counts
                                       as 0 */
    KV_STEP_APPEND = 5,             /* appends to the value; a missing key is created */
    KV_STEP_DEL_RANGE = 6,          /* removes the keys of a range. Version 1 takes one such step in
                                       a branch. In version 2 they share KV_DEL_RANGE_MAX */
    KV_STEP_PUT_LEASED = 7          /* KV_FEATURE_LEASES: a put of a key that ends with a lease. Its
                                       result is of the kind KV_STEP_PUT. The transaction is
                                       KV_NOT_FOUND if there is no such lease */
};

struct kv_step_get {
    kv_key key;
    bool wants_value;
};

struct kv_step_put {
    kv_key key;
    kv_value value;
    bool wants_previous;            /* return the entry that was there before */
};

struct kv_step_put_leased {
    kv_step_put put;
    kv_lease_id lease;              /* not 0 */
};

struct kv_step_del {
    kv_key key;
    bool wants_previous;
};

struct kv_step_incr {
    kv_key key;
    hyper amount;
};

struct kv_step_append {
    kv_key key;
    kv_value value;
};

typedef opaque kv_bound<KV_LARGE_KEY_MAX>;  /* of a range of keys in bytewise order; may be empty */

struct kv_step_del_range {
    kv_bound first;                 /* empty: from the first key on */
    kv_bound end;                   /* exclusive; empty: to the last key */
};

union kv_step switch (kv_step_kind kind) {
case KV_STEP_GET:
    kv_step_get get;
case KV_STEP_PUT:
    kv_step_put put;
case KV_STEP_DEL:
    kv_step_del del;
case KV_STEP_INCR:
    kv_step_incr incr;
case KV_STEP_APPEND:
    kv_step_append append;
case KV_STEP_DEL_RANGE:
    kv_step_del_range del_range;
case KV_STEP_PUT_LEASED:
    kv_step_put_leased put_leased;
};

struct kv_transaction {
    kv_compare compares<KV_LARGE_COMPARES_MAX>;
    kv_step then<KV_LARGE_STEPS_MAX>;
    kv_step otherwise<KV_LARGE_STEPS_MAX>;
};

union kv_transact_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    void;                           /* KV_FEATURE_LEASES: return the leases of the entries too */
case 0x7fffffff:
    unsigned int never_sent;        /* see kv_extension */
};

struct kv_transact_args {
    kv_operation_id operation;
    kv_transaction transaction;     /* at most KV_COMMAND_MAX - 64 bytes when encoded */
    kv_read_options options;        /* all 0 if the transaction writes; but under redis it may have
                                       `seen` */
    kv_transact_extension extension;
};

/* The value, version and revisions of a key. */
struct kv_entry {
    kv_value value;
    unsigned hyper key_version;
    kv_revisions revisions;
};

union kv_entry_if_there switch (bool present) {
case TRUE:
    kv_entry entry;
case FALSE:
    void;
};

struct kv_put_step_result {
    unsigned hyper key_version;
    kv_entry_if_there previous;     /* if it was wanted and the key existed */
};

struct kv_del_step_result {
    unsigned hyper key_version;     /* the version that the key had; 0: there was nothing to
                                       remove */
    kv_entry_if_there previous;
};

struct kv_incr_step_result {
    unsigned hyper key_version;
    hyper number;                   /* the new number */
};

struct kv_append_step_result {
    unsigned hyper key_version;
    unsigned hyper size;            /* bytes of the new value */
};

struct kv_del_range_step_result {
    unsigned hyper removed;
    bool more;                      /* the range has keys left. If the ranges of the branch have
                                       over KV_DEL_RANGE_MAX keys together: it may have */
};

union kv_step_result switch (kv_step_kind kind) {
case KV_STEP_GET:
    kv_entry_if_there get;          /* its value is empty unless it was wanted */
case KV_STEP_PUT:
    kv_put_step_result put;
case KV_STEP_DEL:
    kv_del_step_result del;
case KV_STEP_INCR:
    kv_incr_step_result incr;
case KV_STEP_APPEND:
    kv_append_step_result append;
case KV_STEP_DEL_RANGE:
    kv_del_range_step_result del_range;
};

struct kv_steps_result {
    bool succeeded;                 /* every compare held: these are the results of `then` */
    kv_step_result results<KV_LARGE_STEPS_MAX>;
};

union kv_transact_ok_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    kv_lease_id leases<KV_LARGE_STEPS_MAX>; /* if they were wanted, and an entry has one: for each
                                               result, the lease of its entry */
};

struct kv_transact_ok {
    kv_steps_result steps;
    unsigned hyper position;        /* as in PUT and GET */
    kv_transact_ok_extension extension;
};

union kv_transact_result switch (kv_status status) {
case KV_OK:
    kv_transact_ok ok;
default:
    kv_failure failure;
};

/* ---- RANGE: the keys of a range, page by page ----------------------------------------------
 *
 * A page has as many entries as fit into its limits, and a token when there may be more. It may
 * have fewer entries, or none: where many keys were created after the first page, and with keys in
 * a Redis Cluster. Only an empty token marks the end. To get the next page, send the same arguments
 * with that token.
 *
 * Under paxos all pages show the state at the revision of the first one, even if keys are written
 * meanwhile. For this, the replica that made the token keeps that state on its disk, as long
 * as a page is asked for at least once a minute. If it has dropped the state, as on a nearly full
 * disk, or if another replica is asked, the next page is KV_REVISION_GONE.
 *
 * Under 2pc and forward the pages have no common revision. Only KV_EVENTUAL is possible there, each
 * page shows the current state of the replica, and any replica may be asked for any page.
 *
 * With a revision in the extension, all pages show the state just after that revision. This needs
 * paxos. The replica reads them from its history (see WATCH) and keeps nothing for the next page,
 * so any replica may be asked for any page. The read options are not used. A revision that the
 * cluster has not reached is KV_INVALID, and one that is older than the history KV_REVISION_GONE.
 *
 * Case 3 of the extension counts a whole range in one call, and reads only its two ends. It needs
 * KV_RANGE_COUNT without `reverse`. The answer may still have a token: while the replica builds its
 * counts, and with keys in Redis. Then go on as usual, and add up the pages.
 */

enum kv_range_what {
    KV_RANGE_ENTRIES = 0,           /* keys and values */
    KV_RANGE_KEYS = 1,              /* the values are empty */
    KV_RANGE_COUNT = 2              /* no entries, only their number; a page counts at most
                                       KV_ENTRIES_MAX, except with case 3 below */
};

typedef opaque kv_token<KV_LARGE_TOKEN_MAX>;

/* As case 2 or 3 below, but an admin also reads behind a compaction: see COMPACT. */
struct kv_range_kept {
    unsigned hyper at;              /* not 0 */
    bool counts_all;                /* as case 3; the answer is that of case 2 or 3 */
};

union kv_range_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    void;                           /* KV_FEATURE_LEASES: return the leases of the entries too */
case 2:
    unsigned hyper at;              /* KV_FEATURE_WATCH: the same, and read at this revision */
case 3:
    unsigned hyper count_at;        /* KV_FEATURE_COUNTS: count beyond `limit`, at this revision;
                                       0: the present */
case 4:
    kv_range_kept kept;             /* KV_FEATURE_UNDO */
};

struct kv_range_args {
    kv_bound first;                 /* empty: from the first key on */
    kv_bound end;                   /* exclusive; empty: to the last key */
    bool reverse;                   /* from the last key to the first */
    kv_range_what what;
    unsigned int limit;             /* entries in this page; 0 or a higher number means
                                       KV_ENTRIES_MAX */
    unsigned int size_max;          /* bytes of keys and values in this page; 0 or a higher number
                                       means KV_PAGE_MAX. The first entry is returned even if it is
                                       larger */
    kv_read_options options;        /* for the first page, whose revision the others share; under
                                       2pc and forward for each page */
    kv_token token;                 /* empty: the first page; else `next` of the page before. The
                                       limits of each page may differ */
    bool one_page;                  /* no other page will be asked for: the replica keeps nothing
                                       for one, and `next` only says whether there are more
                                       entries */
    kv_range_extension extension;
};

struct kv_range_entry {
    kv_key key;
    kv_entry entry;
};

struct kv_range_more {
    unsigned hyper position;        /* the present revision of this replica */
    kv_lease_id leases<KV_ENTRIES_MAX>; /* for each entry; empty if none has a lease */
};

struct kv_range_counted {
    unsigned hyper position;        /* as above, if the call names a revision */
    unsigned hyper bytes;           /* of the counted keys and their values; 0 with keys in Redis */
};

union kv_range_ok_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    kv_range_more more;             /* when the arguments have case 2; or case 1, and an entry has a
                                       lease */
case 2:
    kv_range_counted counted;       /* when the arguments have case 3 */
};

struct kv_range_ok {
    kv_range_entry entries<KV_ENTRIES_MAX>;
    unsigned hyper count;           /* keys that this page covers */
    unsigned hyper revision;        /* the state that this page shows; see `position` in GET */
    kv_token next;                  /* empty: this is the last page */
    kv_range_ok_extension extension;
};

union kv_range_result switch (kv_status status) {
case KV_OK:
    kv_range_ok ok;
default:
    kv_failure failure;
};

/* ---- WATCH: wait for changes (KV_FEATURE_WATCH) ----------------------------------------------
 *
 * A long poll, over TCP and under paxos only. The answer has all changes of the watched keys from
 * the revision `from` up to below `next`. They are in the order of their revisions, and of their
 * keys within one. Call again with `next` and `next_skip`, at any replica: nothing is kept between
 * two calls. The answer comes with the first change, or after `wait_ms`, or when the replica stops.
 * A call from far back may be answered at once without changes, with a `next` in the past.
 *
 * Each replica keeps the latest changes on disk, also across a restart (rkvd --history-hours,
 * --history-disk-mb). KV_REVISION_GONE says that it lacks some that were asked for; another one may
 * have them. A replica that is cut off from its leader answers KV_UNAVAILABLE. One that hangs does
 * not answer: turn to another one some time after `wait_ms`.
 */

/* Reviews past changes: the events have the sizes of their values, and the values are empty. The
 * call does not wait. An admin also reads behind a compaction: see COMPACT. */
struct kv_watch_review {
    unsigned hyper last;            /* the last revision that is wanted */
    unsigned hyper values_below;    /* `previous` has its value if that is of a lower revision */
};

union kv_watch_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    kv_watch_review review;         /* KV_FEATURE_UNDO */
case 2:
    kv_watch_review replaced;       /* KV_FEATURE_REPLACED: only the events whose `previous` is of a
                                       revision below `values_below` */
case 3:
    void;                           /* KV_FEATURE_STEPS: as case 0, and return `steps` too */
};

struct kv_watch_args {
    kv_bound first;                 /* as in kv_range_args */
    kv_bound end;
    bool one_key;                   /* only the key `first`; `end` is empty */
    unsigned hyper from;            /* the first revision that is wanted. 0: the answer comes at
                                       once, without events, and `next` is the revision after the
                                       present */
    unsigned int skip;              /* events of that revision that the client has: `next_skip` */
    unsigned int wait_ms;           /* a higher number than KV_WAIT_MS_MAX means that */
    unsigned int size_max;          /* as in kv_range_args */
    bool wants_previous;            /* return the entry before each change */
    bool no_puts;                   /* leave these changes out */
    bool no_dels;
    kv_watch_extension extension;
};

struct kv_event {
    unsigned hyper revision;
    kv_key key;
    kv_entry_if_there entry;        /* not present: the key was removed */
    kv_lease_id lease;
    kv_entry_if_there previous;     /* if it was wanted and the key existed */
    kv_lease_id previous_lease;
};

/* The bytes of the two values of an event, as far as they are left out. */
struct kv_missing_bytes {
    unsigned int entry;
    unsigned int previous;
};

/* A byte of `steps` is the place of the step in its branch of a TXN, from 0, that has changed the
 * key last. It is 0 for other writes, and for what a replica has applied with a release before
 * 0.5.0. The events stay in the order of their keys: sort each whole revision by these bytes. */
union kv_watch_ok_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    kv_missing_bytes missing<KV_ENTRIES_MAX>;   /* when the arguments have case 1: for each event */
case 2:
    opaque steps<KV_ENTRIES_MAX>;               /* when they have case 3: for each event */
};

struct kv_watch_ok {
    kv_event events<KV_ENTRIES_MAX>;
    unsigned hyper next;            /* never below `from` */
    unsigned int next_skip;         /* not 0: the revision `next` does not fit one answer. This many
                                       of its events have been sent, the last ones in this answer */
    unsigned hyper position;        /* the present revision of this replica */
    kv_watch_ok_extension extension;
};

union kv_watch_result switch (kv_status status) {
case KV_OK:
    kv_watch_ok ok;
default:
    kv_failure failure;
};

/* CANCEL (KV_FEATURE_LARGE) ends a WATCH that waits on the same connection, so that the replica
 * sends no events that nobody wants. That WATCH is answered as when the replica stops. The result
 * is a kv_number_result with the number of calls that were ended; its position is 0. */
struct kv_cancel_args {
    unsigned int xid;               /* of the WATCH (RFC 5531, section 9) */
    kv_extension extension;
};

/* ---- leases (KV_FEATURE_LEASES) ---------------------------------------------------------------
 *
 * A lease ends when it has not been renewed for its time to live (TTL), or when it is revoked. Then
 * all its keys are removed, at one revision. KV_STEP_PUT_LEASED puts a key on a lease. Any other
 * put takes it off; an increment and an append leave it there. Leases need paxos.
 *
 * A lease never ends early. If all clocks are right within a twelfth, its holder may rely on it for
 * 11/12 of the TTL, from the moment when it SENT the grant or its last successful renewal. A lease
 * may end late: its time does not run while the cluster has no leader.
 *
 * Under access rules a lease belongs to the caller that was granted it. It is KV_DENIED for others,
 * except admins, to renew, revoke or read it, or to put a key on it. A revoke also needs write on
 * all keys of the lease, and a list of them needs read.
 *
 * A lease and a revision mean something only in the cluster that gave them out. STATUS names it. A
 * client that runs long should ask that on each new connection.
 */

struct kv_lease_grant_args {
    kv_operation_id operation;
    kv_lease_id id;                 /* 0: the replica draws one below 2^63. KV_INVALID if it
                                       exists */
    unsigned hyper ttl_ms;          /* from a second to ten years */
    kv_extension extension;
};

struct kv_lease_revoke_args {
    kv_operation_id operation;
    kv_lease_id id;
    kv_extension extension;
};

/* Hides the history below a revision, at all replicas: WATCH and RANGE find it gone. A replica that
 * lags still answers from the older history until it has applied this call.
 *
 * With KV_FEATURE_UNDO, that history stays on disk until its limits or a PURGE. kv_watch_review and
 * kv_range_kept read it. They are KV_DENIED there unless the caller is an admin. */
struct kv_compact_args {
    unsigned hyper revision;        /* KV_INVALID if the cluster has not reached it */
    kv_extension extension;
};

struct kv_number_ok {
    unsigned hyper number;          /* LEASE_GRANT: the id. LEASE_REVOKE: the number of keys that
                                       were removed. COMPACT: the highest revision of an earlier
                                       one */
    unsigned hyper position;        /* as in PUT */
    kv_extension extension;
};

union kv_number_result switch (kv_status status) {
case KV_OK:
    kv_number_ok ok;
default:
    kv_failure failure;
};

/* A second copy does no harm, so it has no operation id. */
struct kv_lease_renew_args {
    kv_lease_id ids<KV_RENEW_MAX>;
    kv_extension extension;
};

struct kv_lease_renew_ok {
    unsigned hyper ttls_ms<KV_RENEW_MAX>;   /* for each id; 0: there is no such lease */
    unsigned hyper position;
    kv_extension extension;
};

union kv_lease_renew_result switch (kv_status status) {
case KV_OK:
    kv_lease_renew_ok ok;
default:
    kv_failure failure;
};

struct kv_lease {
    kv_lease_id id;
    unsigned hyper ttl_ms;
    unsigned hyper left_ms;         /* as this replica counts; the holder must not rely on it */
    unsigned int keys;              /* their number */
};

/* Case 1 (KV_FEATURE_LEASE_TTL) is for backups. It reads the TTL of one lease, whatever its owner,
 * and needs the right to read all keys. left_ms and keys of the answer are 0. With `all` or
 * `wants_keys` it is KV_INVALID.
 *
 * Case 2 (KV_FEATURE_MANY_TTLS) does the same for one or more ids, in the place of `id`. The answer
 * has the leases that exist, in the order of the call. */
union kv_lease_read_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    void;
case 2:
    kv_lease_id ids<KV_ENTRIES_MAX>;
};

/* A read of one lease, or of a page of all. */
struct kv_lease_read_args {
    kv_lease_id id;                 /* of one: KV_NOT_FOUND if there is none. Of all: the page
                                       begins above this id */
    bool all;
    bool wants_keys;                /* of one */
    kv_bound keys_after;            /* the keys begin above this one */
    kv_read_options options;
    kv_lease_read_extension extension;
};

struct kv_lease_read_ok {
    kv_lease leases<KV_ENTRIES_MAX>;    /* in the order of their ids */
    kv_key keys<KV_LEASE_KEYS_MAX>;     /* in their order, at most KV_PAGE_MAX bytes */
    bool more;                      /* further leases, or further keys, did not fit */
    unsigned hyper position;
    kv_extension extension;
};

union kv_lease_read_result switch (kv_status status) {
case KV_OK:
    kv_lease_read_ok ok;
default:
    kv_failure failure;
};

/* ---- TIMES and PURGE (KV_FEATURE_UNDO) --------------------------------------------------------
 *
 * Both need paxos, and begin with a linearizable read. Each concerns only the replica that answers.
 * A call that names another replica is KV_NOT_FOUND, so a client can search for its address.
 */

const KV_TIME_SPANS_MAX = 256;

/* When revisions were written, in seconds since 1970 by this replica's clock. The bounds differ if
 * it has learned of them late, as after a restart, or if its clock has jumped since. */
struct kv_time_span {
    unsigned hyper first;
    unsigned hyper last;
    unsigned hyper earliest_s;      /* 0: not known */
    unsigned hyper latest_s;        /* 2^64 - 1: that of any later revision */
};

union kv_times_extension switch (unsigned int revision) {
case 0:
    void;
case 1:                             /* KV_FEATURE_ROOM: asks for `room_bytes` */
    void;
};

union kv_times_ok_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    unsigned hyper room_bytes;      /* the most that the history of this replica could hold now */
};

struct kv_times_args {
    unsigned int replica;           /* 0: any */
    unsigned hyper from;            /* the spans that end below this revision are not wanted */
    unsigned hyper around_s;        /* not 0: nor are those before the last one whose latest_s is at
                                       most this */
    kv_times_extension extension;
};

struct kv_times_ok {
    kv_time_span spans<KV_TIME_SPANS_MAX>;  /* without a gap; they may end before the present */
    unsigned hyper oldest;          /* the first revision that this caller can review here */
    unsigned hyper position;        /* the present revision */
    unsigned hyper clock_s;         /* the present time */
    kv_times_ok_extension extension;
};

union kv_times_result switch (kv_status status) {
case KV_OK:
    kv_times_ok ok;
default:
    kv_failure failure;
};

/* The files from which PURGE removes the values that were replaced or deleted up to a revision. */
enum kv_purge_scope {
    KV_PURGE_HISTORY = 1,           /* KV_INVALID unless that revision is compacted. Its own events
                                       stay on disk. A plain WATCH gets them without `previous` */
    KV_PURGE_STATE = 2,             /* it waits for listings of older states. A revision in the
                                       future means the present */
    KV_PURGE_ALL = 3                /* both; listings of states below the revision end */
};

/* The answer comes at once, and the work goes on until it is done or the replica stops. Repeat the
 * call with the revision of its answer. KV_OVER_LIMIT: the disk has no room for the work. */
struct kv_purge_args {
    unsigned int replica;           /* 0: any */
    kv_purge_scope scope;
    unsigned hyper revision;        /* 0: nothing is removed; the call only shows that it works */
    kv_extension extension;
};

struct kv_purge_ok {
    bool is_done;                   /* the files with those values are removed */
    unsigned hyper revision;
    kv_extension extension;
};

union kv_purge_result switch (kv_status status) {
case KV_OK:
    kv_purge_ok ok;
default:
    kv_failure failure;
};

/* ---- LIMIT: the size of the data, and its limit (KV_FEATURE_LARGE) ----------------------------
 *
 * The size is the sum of all keys and values, plus KV_SIZE_OVERHEAD for each key and each lease. It
 * counts no history and no files. So it is equal at all replicas, and a delete frees room at once.
 *
 * Only replication paxos has a limit. A write that adds a key or a lease is KV_OVER_LIMIT if the
 * size would grow above it. A write that only makes values longer may exceed it by a twentieth. A
 * write that adds no bytes always passes.
 */

const KV_SIZE_OVERHEAD = 64;        /* bytes */

struct kv_limit_args {
    bool set;                       /* if not, this is a linearizable read */
    kv_operation_id operation;      /* with `set` */
    unsigned hyper limit;           /* with `set`: bytes, also below the size; 0: none */
    kv_extension extension;
};

struct kv_limit_ok {
    unsigned hyper size;            /* bytes */
    unsigned hyper limit;           /* bytes; 0: none */
    unsigned hyper position;
    kv_extension extension;
};

union kv_limit_result switch (kv_status status) {
case KV_OK:
    kv_limit_ok ok;
default:
    kv_failure failure;
};

/* ---- RECENT (KV_FEATURE_RECENT) --------------------------------------------------------------
 *
 * What a server has seen lately. It keeps all of this in memory only. No text names a key, or a
 * client other than a gateway.
 */

const KV_GATEWAYS_MAX = 64;
const KV_HAPPENINGS_MAX = 128;

/* A gateway for etcd's clients names its address every 2 s, over TCP. It gets an empty answer. */
struct kv_recent_args {
    kv_host gateway_host;           /* empty: the address that the call comes from */
    unsigned int gateway_port;      /* 0: the caller is no gateway, and wants the answer */
    kv_extension extension;
};

struct kv_gateway {
    kv_reason address;              /* HOST:PORT */
    unsigned hyper age_ms;          /* of its last call. It is forgotten after an hour */
};

struct kv_happening {
    unsigned hyper age_ms;
    bool is_trouble;
    kv_reason text;                 /* for people; later releases may change the words */
};

struct kv_recent {
    kv_gateway gateways<KV_GATEWAYS_MAX>;
    kv_happening happenings<KV_HAPPENINGS_MAX>;     /* the oldest first */
    unsigned hyper memory_bytes;    /* that the process occupies */
    unsigned hyper failed_calls;    /* since the start, as the next two */
    unsigned hyper syncs;
    unsigned hyper sync_us;         /* their time together */
    unsigned int http_port;         /* of the status page; 0: none */
    bool uses_https;
};

struct kv_recent_ok {
    kv_recent recent;
    kv_extension extension;
};

union kv_recent_result switch (kv_status status) {
case KV_OK:
    kv_recent_ok ok;
default:
    kv_failure failure;
};

/* ---- NOTES (KV_FEATURE_NOTES) ----------------------------------------------------------------
 *
 * What a server knows of backups, restores and failing gateways. Notes are not replicated: a caller
 * tells its news to each replica. A server ignores news that come over UDP.
 */

enum kv_news {
    KV_NEWS_NONE = 0,               /* the caller only reads */
    KV_NEWS_BACKUP = 1,             /* it has just saved all keys; needs the right to read them */
    KV_NEWS_GATEWAY_FAILS = 2       /* it is a gateway whose calls mostly fail; holds for 10 s */
};

struct kv_notes_args {
    kv_news news;
    kv_host gateway_host;           /* of KV_NEWS_GATEWAY_FAILS: both as in RECENT */
    unsigned int gateway_port;
    kv_extension extension;
};

struct kv_notes {
    bool has_backup;
    unsigned hyper backup_age_s;
    unsigned hyper restored_at_s;   /* since 1970; 0: never */
    kv_reason restored_from;
    kv_reason restore_warning;      /* about an option, such as --restore; mostly empty */
    kv_gateway failing_gateways<KV_GATEWAYS_MAX>;
};

struct kv_notes_ok {
    kv_notes notes;
    kv_extension extension;
};

union kv_notes_result switch (kv_status status) {
case KV_OK:
    kv_notes_ok ok;
default:
    kv_failure failure;
};

/* ---- LINEAGE (KV_FEATURE_LINEAGE) ------------------------------------------------------------
 *
 * What tells the cluster of a replica from all others. Within one cluster, a replica's number never
 * has two disks. So two replicas that disagree on a disk are of two clusters, whatever their ids. A
 * replica answers also while it does not serve. Under redis, all fields are 0.
 */

const KV_FORMER_IDS_MAX = 64;

struct kv_former_id {
    opaque cluster[KV_CLUSTER_ID_SIZE];
};

struct kv_lineage {
    opaque cluster[KV_CLUSTER_ID_SIZE];
    kv_former_id former<KV_FORMER_IDS_MAX>; /* the ids that its members had before a RESTORE */
    unsigned hyper slot;            /* of the list; 0: it is from the replicas file */
    kv_member_list list;            /* the newest that the replica knows; an unknown disk is 0 */
    bool serves;                    /* the replica takes the calls of clients */
    bool lacks_state;               /* it waits for the state of another replica */
};

union kv_lineage_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    void;                           /* KV_FEATURE_VERSIONS: return `is_shut_out` too */
};

struct kv_lineage_args {
    kv_lineage_extension extension;
};

union kv_lineage_ok_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    bool is_shut_out;               /* when the arguments have case 1: the replica never serves
                                       again, because it was removed or is an old copy */
};

struct kv_lineage_ok {
    kv_lineage lineage;
    kv_lineage_ok_extension extension;
};

union kv_lineage_result switch (kv_status status) {
case KV_OK:
    kv_lineage_ok ok;
default:
    kv_failure failure;
};

/* ---- TRACE (KV_FEATURE_TRACE) ----------------------------------------------------------------
 *
 * Records the steps of the replication protocol at one replica. It needs TCP, the right admin, and
 * replication paxos, 2pc or forward. Steps name keys and sizes, and never a value.
 *
 * A trace belongs to its connection. The first call on a connection begins it. Each further call
 * returns the steps since the call before, and its arguments are not used. The trace ends when its
 * time is over, or when the connection closes. One trace over KV_TRACES_MAX is KV_BUSY. A replica
 * keeps up to KV_TRACE_STEPS_MAX unread steps of each category, and drops further ones.
 */

const KV_TRACES_MAX = 8;            /* at one replica at a time */
const KV_TRACE_MS_MAX = 600000;
const KV_TRACE_STEPS_MAX = 4096;

struct kv_trace_args {
    unsigned int duration_ms;       /* 1 to KV_TRACE_MS_MAX */
    unsigned hyper client;          /* not 0: of the calls, only this client's (kv_operation_id) */
    bool with_heartbeats;
    /* Reads have no operation id. With this, the call only tells the running traces of `client`
       that the reads of this connection are its reads. The answer is empty. */
    bool names_reader;
    kv_extension extension;
};

/* A client takes a kind that it does not know for KV_TRACE_LOCAL. */
const KV_TRACE_LOCAL = 0;
const KV_TRACE_CALL = 1;            /* of a client. It has the same link as its reply */
const KV_TRACE_REPLY = 2;
const KV_TRACE_REQUEST_SENT = 3;    /* an RPUT. Its xid is the link of this and the next four */
const KV_TRACE_REQUEST_RECEIVED = 4;
const KV_TRACE_ANSWER_SENT = 5;
const KV_TRACE_ANSWER_RECEIVED = 6;
const KV_TRACE_NO_ANSWER = 7;
const KV_TRACE_WRITE = 8;           /* to the disk. It has the same link as its sync */
const KV_TRACE_SYNC = 9;
const KV_TRACE_APPLY = 10;          /* of a write that every replica applies */

/* A message or a sync for several writes makes a step for each. */
struct kv_trace_step {
    unsigned hyper time_us;         /* since the trace began, by the clock of this replica */
    unsigned int kind;
    unsigned int category;          /* 0 ordinary, 1 failure, 2 election, 3 idle, 4 another event */
    unsigned int peer;              /* the other end of an RPUT; else 0 */
    unsigned hyper link;
    kv_name name;                   /* one word; docs/trace.txt lists them */
    kv_reason text;                 /* for people; later releases may change the words */
    kv_name ballot;                 /* round.replica, or empty */
    unsigned hyper slot;            /* or 0 */
    kv_name transaction;            /* coordinator.incarnation.number, or empty */
};

struct kv_trace_ok {
    bool is_first;                  /* this call has begun the trace */
    bool is_last;                   /* the trace has ended. A further call would begin another */
    bool is_busy;                   /* a traced write waits for a peer, the disk or the state */
    unsigned hyper now_us;          /* as time_us */
    unsigned hyper dropped;         /* steps, since the trace began */
    kv_trace_step steps<KV_TRACE_STEPS_MAX>;    /* the oldest first. If it is full, more may wait */
    kv_extension extension;
};

union kv_trace_result switch (kv_status status) {
case KV_OK:
    kv_trace_ok ok;
default:
    kv_failure failure;
};

/* ---- RESTORE (KV_FEATURE_RESTORE) ------------------------------------------------------------
 *
 * Replaces all data of a running cluster, which gets a new id. It needs TCP, the right admin, and
 * replication paxos, 2pc or forward. The caller takes the steps at each member, and each answer is
 * a report of that member. No call waits. src/replication/restore/PROTOCOL.txt has the rules.
 */

const KV_RESTORE_SOURCE_MAX = 300;
const KV_RESTORE_PART_MAX = 4194304;
const KV_RESTORE_QUEUE_MAX = 2097152;   /* with this many queued bytes, a part is KV_BUSY */

/* Each step but PLAN may be repeated. PART, END and COMMIT fail if the restore was dropped. */
const KV_RESTORE_REPORT = 1;
const KV_RESTORE_PLAN = 2;          /* the driver completes a draft, and begins to stage */
const KV_RESTORE_BEGIN = 3;         /* another member begins to stage, by the driver's plan */
const KV_RESTORE_PART = 4;          /* one without records does not count */
const KV_RESTORE_END = 5;
const KV_RESTORE_COMMIT = 6;        /* at the driver. The members then hang up on all clients */
const KV_RESTORE_DROP = 7;          /* does nothing at a member that holds */

/* The phases of a member. From MARKING on, it does not serve. */
const KV_RESTORE_IDLE = 1;
const KV_RESTORE_STAGING = 2;
const KV_RESTORE_STAGED = 3;
const KV_RESTORE_MARKING = 4;
const KV_RESTORE_HELD = 5;
const KV_RESTORE_DECIDING = 6;
const KV_RESTORE_DECIDED = 7;
const KV_RESTORE_RELEASING = 8;

/* A dump has keys only, each with the TTL of its lease; they get new revisions and lease ids.
   With KV_FEATURE_VERSIONS a key keeps its version; without it, and for 0, the version becomes 1.
   A snapshot begins with its leases, as records without a key, and keeps all its numbers. */
struct kv_restore_record {
    kv_key key;
    kv_entry entry;
    kv_lease_id lease;
    unsigned hyper ttl_ms;
};

struct kv_restore_contents {
    bool is_snapshot;
    unsigned hyper revision;        /* of the cluster that the backup is from, or 0 */
    kv_features level;              /* that the records need */
    unsigned hyper keys;
    unsigned hyper bytes;           /* of the keys and values */
    unsigned hyper leases;
    unsigned hyper lease_memory_bytes;  /* 256 for a lease; 80 and its length for a key on one */
};

struct kv_restore_disk {
    unsigned int replica;
    opaque disk[KV_DISK_ID_SIZE];
};

struct kv_restore_configuration {
    opaque cluster[KV_CLUSTER_ID_SIZE];
    unsigned hyper members_slot;
    kv_restore_disk disks<KV_REPLICAS_MAX>;     /* by id. The first member is the driver */
    unsigned hyper size_limit_bytes;
};

struct kv_restore_member {
    unsigned int id;
    opaque disk[KV_DISK_ID_SIZE];
    bool is_paxos;
    kv_restore_configuration configuration;
    bool are_members_changing;
    kv_reason problem;              /* why it does not serve, or lacks a peer; or empty */
    unsigned hyper position;
    unsigned hyper epoch;
    kv_features level;
    unsigned hyper keys;
    unsigned hyper size_bytes;
    unsigned hyper disk_room_bytes; /* for a second state */
    unsigned hyper memory_bytes;    /* under paxos for leases, else for all keys */
};

/* In a draft, the id is 0, and revision and epoch are the highest of the file and the members. */
struct kv_restore_plan {
    opaque id[KV_CLUSTER_ID_SIZE];  /* of the new cluster; it also names the restore */
    kv_restore_configuration old;
    kv_restore_contents contents;
    opaque source<KV_RESTORE_SOURCE_MAX>;   /* the file, for people */
    unsigned hyper revision;        /* the first one of the new cluster */
    unsigned hyper epoch;
    kv_features level;              /* of the records and of all members */
};

struct kv_restore_receipt {
    unsigned hyper ticket;          /* drawn at random for each staging */
    opaque hash[KV_STATE_HASH_SIZE];      /* of the new state and the plan */
};

struct kv_restore_staged {
    unsigned int replica;
    kv_restore_receipt receipt;
};

struct kv_restore_args {
    unsigned int step;
    opaque id[KV_CLUSTER_ID_SIZE];
    kv_restore_plan *plan;          /* PLAN: a draft; BEGIN */
    unsigned hyper wanted_revision; /* PLAN; 0: by the driver's clock */
    unsigned hyper part;            /* PART: its number, from 0; END: their count */
    opaque records<KV_RESTORE_PART_MAX>;    /* PART: XDR encodings of kv_restore_record */
    kv_restore_staged receipts<KV_REPLICAS_MAX>;    /* COMMIT, by id */
    kv_extension extension;
};

struct kv_restore_ok {
    kv_restore_member member;
    unsigned int phase;
    kv_restore_plan *plan;          /* none if it is idle */
    unsigned hyper queued_bytes;
    kv_restore_receipt receipt;     /* from STAGED on */
    kv_reason why_dropped;          /* the restore of the call, if the member remembers it */
    kv_extension extension;
};

union kv_restore_result switch (kv_status status) {
case KV_OK:
    kv_restore_ok ok;
default:
    kv_failure failure;
};

/* ---- WHOAMI and HEALTH (KV_FEATURE_ACCESS) ------------------------------------------------- */

const KV_WHOAMI_MAX = 256;          /* names, and grants, in one WHOAMI */

struct kv_whoami_args {
    kv_extension extension;
};

/* Rights on all keys that begin with the prefix. */
struct kv_grant {
    kv_bound prefix;
    bool may_read;
    bool may_write;
};

struct kv_whoami_ok {
    kv_host address;                /* of the caller, as this replica sees it */
    bool uses_tls;
    bool has_certificate;
    kv_host names<KV_WHOAMI_MAX>;   /* in that certificate */
    bool is_replica;                /* it is a peer certificate, whose names match no rule */
    bool has_rules;                 /* if not, the address decides */
    bool is_admin;
    kv_grant grants<KV_WHOAMI_MAX>; /* in the order of their prefixes; none for an admin */
    bool more;                      /* further grants did not fit */
    kv_extension extension;
};

union kv_whoami_result switch (kv_status status) {
case KV_OK:
    kv_whoami_ok ok;
default:
    kv_failure failure;
};

/* The replica tries a linearizable read, or a write that changes no key. So the caller needs no
   right on a key. A failure is that of the trial. */
struct kv_health_args {
    bool write;
    kv_extension extension;
};

struct kv_health_ok {
    bool only_removes;              /* replication forward: the write was a DEL, which works on a
                                       full disk too. Since 0.5.0 the trial fails while the
                                       replica refuses puts for lack of room */
    kv_extension extension;
};

union kv_health_result switch (kv_status status) {
case KV_OK:
    kv_health_ok ok;
default:
    kv_failure failure;
};

/* ---- between replicas ---------------------------------------------------------------------
 *
 * RPUT carries every message of the replication protocols; its reply carries the answer. A replica
 * checks the envelope of a message before it looks at the message, and the sender checks the
 * envelope of the answer. Both refuse another cluster, a replica that was not meant, another
 * replication protocol, and another lease or coordinator than their own.
 */

struct kv_envelope {
    opaque cluster[KV_CLUSTER_ID_SIZE];
    unsigned int group;             /* always 0 */
    unsigned int sender;
    unsigned int recipient;
    unsigned hyper incarnation;     /* the random id of the sender's present start, see MEET; not
                                       the count of starts that STATUS has under this name */
    kv_replication replication;
    unsigned int lease_ms;          /* replication paxos: must be the same at all replicas, else the
                                       lease does not hold; other protocols: 0 */
    unsigned int coordinator;       /* replication 2pc: the replica that coordinates all writes; 0:
                                       each replica coordinates those that it is asked for. Must be
                                       the same at all replicas; other protocols: 0 */
    kv_extension extension;
};

/*
 * A write as the replicated state machine applies it. On the wire and on disk it is carried as
 * opaque bytes: the XDR encoding of this type.
 */
enum kv_command_kind {
    KV_COMMAND_PUT = 1,
    KV_COMMAND_DEL = 2,
    KV_COMMAND_TXN = 3,
    KV_COMMAND_EPOCH = 4,           /* made by the cluster itself: begins an epoch, see
                                       kv_operation_id */
    KV_COMMAND_MEMBERS = 5,         /* under replication paxos: the member list from the next slot
                                       on. Void if the list before it is not the one at `after` */
    KV_COMMAND_LEVEL = 6,           /* KV_FEATURE_LEASES, as all below: see FEATURES */
    KV_COMMAND_COMPACT = 7,
    KV_COMMAND_GRANT = 8,
    KV_COMMAND_RENEW = 9,
    KV_COMMAND_REVOKE = 10,
    KV_COMMAND_EXPIRE = 11,         /* made by the leader: a revoke that is void if the lease was
                                       renewed after `renewed` */
    KV_COMMAND_LIMIT = 12           /* KV_FEATURE_LARGE */
};

struct kv_command_level {
    kv_features features;           /* the cluster uses these from the next slot on */
    unsigned hyper members;         /* void unless this is the slot of the member list in force */
};

struct kv_command_lease {
    kv_lease_id ids<KV_RENEW_MAX>;  /* one, except for KV_COMMAND_RENEW */
    unsigned hyper ttl_ms;          /* KV_COMMAND_GRANT; else 0 */
    unsigned hyper renewed;         /* KV_COMMAND_EXPIRE; else 0 */
};

struct kv_command_put {
    kv_key key;
    kv_value value;
};

struct kv_command_del {
    kv_key key;
};

union kv_command_change switch (kv_command_kind kind) {
case KV_COMMAND_PUT:
    kv_command_put put;
case KV_COMMAND_DEL:
    kv_command_del del;
case KV_COMMAND_TXN:
    kv_transaction transaction;
case KV_COMMAND_EPOCH:
    unsigned hyper epoch;           /* begins only if it is the next one */
case KV_COMMAND_MEMBERS:
    kv_member_list members;
case KV_COMMAND_LEVEL:
    kv_command_level level;
case KV_COMMAND_COMPACT:
    unsigned hyper revision;
case KV_COMMAND_GRANT:
case KV_COMMAND_RENEW:
case KV_COMMAND_REVOKE:
case KV_COMMAND_EXPIRE:
    kv_command_lease lease;
case KV_COMMAND_LIMIT:
    unsigned hyper limit;
};

const KV_CALLER_MAX = 264;          /* bytes */

union kv_command_extension switch (unsigned int revision) {
case 0:
    void;
case 1:
    opaque caller<KV_CALLER_MAX>;   /* KV_FEATURE_LEASES: "name NAME" or "address ADDRESS". Of a
                                       grant: the owner. Else the command is KV_DENIED if it uses a
                                       lease of another owner */
case 2:
    opaque large<KV_CALLER_MAX>;    /* KV_FEATURE_LARGE: the caller, or empty. The command and its
                                       results have the limits of version 2 */
};

struct kv_command_body {
    kv_operation_id operation;
    kv_command_change change;
    kv_command_extension extension;
};

typedef opaque kv_command<KV_LARGE_COMMAND_MAX>;

enum kv_phase {
    KV_PHASE_HELLO = 0,             /* not used; it does not decode */
    KV_PHASE_FORWARD = 1,           /* replication forward: apply these writes */
    KV_PHASE_PAXOS_PRE_VOTE = 10,   /* paxos: see src/replication/paxos/PROTOCOL.txt */
    KV_PHASE_PAXOS_PREPARE = 11,
    KV_PHASE_PAXOS_ACCEPT = 12,
    KV_PHASE_PAXOS_FETCH = 13,
    KV_PHASE_PAXOS_SUBMIT = 14,
    KV_PHASE_PAXOS_READ_INDEX = 15,
    KV_PHASE_TXN_PREPARE = 20,      /* 2pc: see src/replication/twopc/PROTOCOL.txt */
    KV_PHASE_TXN_VOTES = 21,
    KV_PHASE_TXN_DECIDE = 22,
    KV_PHASE_TXN_QUERY = 23,
    KV_PHASE_TXN_SUBMIT = 24,
    KV_PHASE_TXN_ENDED = 25
};

struct kv_forward {
    kv_command commands<KV_BATCH_MAX>;
};

/* The value chosen for a slot: a command, and the client call that waits for it. */
struct kv_paxos_value {
    unsigned int origin;            /* the replica that the client asked */
    unsigned hyper incarnation;     /* of that replica at the time */
    unsigned hyper proposal;        /* the number of the write at that replica */
    kv_command command;             /* empty: nothing is executed at this slot */
};

/* Would the receiver promise this ballot? Changes nothing. */
struct kv_paxos_pre_vote {
    kv_ballot ballot;
};

/* Phase 1: promise to accept nothing below this ballot, and return the accepted values. */
struct kv_paxos_prepare {
    kv_ballot ballot;
};

/* Phase 2: accept these values for consecutive slots. Without values it is a heartbeat. */
struct kv_paxos_accept {
    kv_ballot ballot;
    unsigned hyper first;           /* the slot of the first value */
    unsigned hyper chosen;          /* every slot up to this one is chosen */
    kv_paxos_value values<KV_BATCH_MAX>;
};

/* Asks for the values chosen from this slot on. */
struct kv_paxos_fetch {
    unsigned hyper first;
};

/* To the leader: propose these values, which clients of the sender wait for. Without values it is
   an inquiry, to a leader or a candidate: which ballot do you hold? */
struct kv_paxos_submit {
    kv_paxos_value values<KV_BATCH_MAX>;
};

/*
 * Every message and answer of replication 2pc begins with the Lamport clock of its sender: higher
 * than every clock that the sender had seen.
 */

/* A place among the transactions of one coordinator, in the order in which it began them. */
struct kv_txn_mark {
    unsigned hyper incarnation;
    unsigned hyper number;
};

/* The age of a write: the lower clock is older, and with equal clocks the lower replica. A write
   keeps its timestamp when it is tried again as another transaction. */
struct kv_txn_timestamp {
    unsigned hyper clock;
    unsigned int replica;
};

/* The client call that waits for a write. */
struct kv_txn_origin {
    unsigned int replica;           /* the replica that the client asked */
    unsigned hyper incarnation;     /* of that replica at the time */
    unsigned hyper proposal;        /* the number of the write at that replica */
};

/* The keys that one transaction locks: those of its command, each once. The command that begins an
   epoch locks the key that is one byte 0. */
typedef kv_key kv_txn_keys<KV_TXN_KEYS_MAX>;

/* A write that is to be applied at every replica or at none. */
struct kv_txn {
    kv_txn_id id;
    kv_txn_timestamp timestamp;
    kv_txn_origin origin;
    kv_operation_id operation;
    kv_txn_keys keys;
    kv_command command;
};

/* Coordinator to participant: lock the keys of these transactions, log them, and vote. */
struct kv_txn_prepare {
    unsigned hyper clock;
    kv_txn_mark finished_below;     /* every transaction that the sender began before this one is
                                       finished: only the sender may still ask about it */
    kv_txn transactions<KV_BATCH_MAX>;  /* coordinated by the sender */
};

/* The vote of a participant. A yes is durable before it is sent. */
enum kv_txn_vote {
    KV_TXN_VOTE_YES = 1,
    KV_TXN_VOTE_CONFLICT = 2,       /* no: an older write holds a lock; the write may be tried
                                       again */
    KV_TXN_VOTE_WAITS = 3,          /* not yet: a younger write holds a lock; the vote follows in
                                       KV_PHASE_TXN_VOTES */
    KV_TXN_VOTE_REFUSED = 4         /* no, see the reason */
};

/* Participant to coordinator: the votes that had to wait for a lock. Since 0.6.0, each abort that
   the participant has on disk is also confirmed, by KV_TXN_VOTE_REFUSED without a reason. */
struct kv_txn_late_vote {
    kv_txn_id id;
    kv_txn_vote vote;               /* never KV_TXN_VOTE_WAITS */
};

struct kv_txn_votes {
    unsigned hyper clock;
    kv_txn_late_vote votes<KV_BATCH_MAX>;
    kv_reason reason;               /* of all KV_TXN_VOTE_REFUSED in this message */
};

/* Coordinator to participant: the outcomes of transactions, in the order of the decisions. */
enum kv_txn_decision {
    KV_TXN_COMMIT = 1,
    KV_TXN_ABORT = 2
};

struct kv_txn_outcome_of {
    kv_txn_id id;
    kv_txn_decision decision;
};

struct kv_txn_decide {
    unsigned hyper clock;
    kv_txn_mark finished_below;     /* as in kv_txn_prepare */
    kv_txn_outcome_of outcomes<KV_DECISIONS_MAX>;
};

/* A participant asks the coordinator or another participant for the outcomes of transactions that
   are in doubt. */
struct kv_txn_query {
    unsigned hyper clock;
    kv_txn_id ids<KV_QUERIES_MAX>;
};

/* To the single coordinator, if the cluster has one: coordinate these writes, which clients of the
   sender wait for. */
struct kv_txn_submission {
    unsigned hyper proposal;        /* the number of the write at the sender */
    kv_operation_id operation;
    kv_txn_keys keys;
    kv_command command;
};

struct kv_txn_submit {
    unsigned hyper clock;
    unsigned hyper incarnation;     /* of the sender */
    kv_txn_submission submissions<KV_BATCH_MAX>;
    unsigned hyper number;          /* of this message, from 1, so that a duplicate is recognised */
    unsigned hyper ended_below;     /* the sender waits for no answer below this number */
};

/* The single coordinator to the replica that submitted writes: these writes were not committed. Of
   a committed write that replica learns as a participant. */
enum kv_txn_end {
    KV_TXN_END_REPEATED = 1,        /* its operation id was committed before, is too old, or is of a
                                       later epoch: the state machine knows which */
    KV_TXN_END_UNAVAILABLE = 2,     /* not applied, and never will be; see the reason */
    KV_TXN_END_BUSY = 3             /* not applied, and never will be: the coordinator is
                                       overloaded */
};

struct kv_txn_submission_end {
    unsigned hyper proposal;
    kv_txn_end what;
    kv_reason reason;
};

struct kv_txn_ended {
    unsigned hyper clock;
    unsigned hyper incarnation;     /* of the replica that submitted, when it did */
    kv_txn_submission_end ends<KV_BATCH_MAX>;
};

/* KV_PHASE_PAXOS_READ_INDEX asks the leader: up to which slot must the sender have applied
   everything before it answers a read that it got before this message? */
union kv_peer_message switch (kv_phase phase) {
case KV_PHASE_HELLO:
    void;
case KV_PHASE_FORWARD:
    kv_forward forward;
case KV_PHASE_PAXOS_PRE_VOTE:
    kv_paxos_pre_vote pre_vote;
case KV_PHASE_PAXOS_PREPARE:
    kv_paxos_prepare prepare;
case KV_PHASE_PAXOS_ACCEPT:
    kv_paxos_accept accept;
case KV_PHASE_PAXOS_FETCH:
    kv_paxos_fetch fetch;
case KV_PHASE_PAXOS_SUBMIT:
    kv_paxos_submit submit;
case KV_PHASE_PAXOS_READ_INDEX:
    void;
case KV_PHASE_TXN_PREPARE:
    kv_txn_prepare txn_prepare;
case KV_PHASE_TXN_VOTES:
    kv_txn_votes txn_votes;
case KV_PHASE_TXN_DECIDE:
    kv_txn_decide txn_decide;
case KV_PHASE_TXN_QUERY:
    kv_txn_query txn_query;
case KV_PHASE_TXN_SUBMIT:
    kv_txn_submit txn_submit;
case KV_PHASE_TXN_ENDED:
    kv_txn_ended txn_ended;
};

struct kv_rput_args {
    kv_envelope envelope;
    kv_peer_message message;
    kv_extension extension;
};

/* The answer to KV_PHASE_FORWARD: all commands are applied and on disk at the answering replica. */
struct kv_forwarded {
    unsigned hyper position;        /* of the last command, counted by the answering replica */
};

struct kv_paxos_pre_vote_answer {
    bool granted;
    kv_ballot promised;             /* the highest ballot that the answering replica knows of */
    unsigned hyper chosen;          /* it knows the chosen values up to this slot */
    unsigned hyper cut;             /* its log is truncated up to this slot: it cannot send those
                                       values to others */
};

struct kv_paxos_vote {
    unsigned hyper slot;
    kv_ballot ballot;
    kv_paxos_value value;
};

struct kv_paxos_promise {
    bool granted;
    kv_ballot promised;             /* the ballot asked for, if granted; else a higher one */
    unsigned hyper chosen;
    unsigned hyper cut;
    kv_paxos_vote accepted<KV_VOTES_MAX>;   /* every vote above `chosen` */
};

struct kv_paxos_accepted {
    unsigned int taken;             /* number of values that were accepted, from the first on */
    kv_ballot promised;             /* if it is above the ballot of the message, the message is
                                       refused */
    unsigned hyper chosen;
};

struct kv_paxos_fetched {
    unsigned hyper first;
    unsigned hyper chosen;
    unsigned hyper cut;
    kv_paxos_value values<KV_FETCHED_MAX>;  /* chosen values of consecutive slots, as many as fit */
};

struct kv_paxos_submitted {
    unsigned int taken;             /* number of values that were taken, from the first on; the
                                       others are not proposed */
    kv_ballot ballot;               /* of the leader that took them, or that is known. An inquiry
                                       gets the ballot that this replica holds, or round 0 */
    kv_reason reason;               /* why not all were taken */
};

struct kv_paxos_read_index_answer {
    bool granted;
    unsigned hyper slot;
};

/* The answer to KV_PHASE_TXN_PREPARE: one vote for each transaction, in the same order. */
struct kv_txn_prepared {
    unsigned hyper clock;
    kv_txn_vote votes<KV_BATCH_MAX>;
    kv_reason reason;               /* of all KV_TXN_VOTE_REFUSED in this message */
};

/* The answer to KV_PHASE_TXN_DECIDE: all outcomes are durable at the answering replica. */
struct kv_txn_decided {
    unsigned hyper clock;
    kv_reason refused;              /* why they are not durable, so that they must be sent again;
                                       empty: they are */
};

/* What the answering replica knows of a transaction. Only the coordinator may conclude from a
   missing record that a transaction was aborted. */
enum kv_txn_knowledge {
    KV_TXN_COMMITTED = 1,
    KV_TXN_ABORTED = 2,
    KV_TXN_UNKNOWN = 3              /* not decided yet, in doubt at the answering replica too, or
                                       forgotten */
};

/* The answer to KV_PHASE_TXN_QUERY, in the same order. */
struct kv_txn_outcome {
    unsigned hyper clock;
    kv_txn_knowledge outcomes<KV_QUERIES_MAX>;
};

struct kv_txn_submitted {
    unsigned hyper clock;
    unsigned int taken;             /* number of submissions that were taken, from the first on; the
                                       others are not coordinated */
    kv_reason reason;               /* why not all were taken */
};

/* The answer to KV_PHASE_TXN_VOTES and KV_PHASE_TXN_ENDED: the message was received. */
struct kv_txn_noted {
    unsigned hyper clock;
};

union kv_peer_answer switch (kv_phase phase) {
case KV_PHASE_HELLO:
    void;
case KV_PHASE_FORWARD:
    kv_forwarded forwarded;
case KV_PHASE_PAXOS_PRE_VOTE:
    kv_paxos_pre_vote_answer pre_vote;
case KV_PHASE_PAXOS_PREPARE:
    kv_paxos_promise promise;
case KV_PHASE_PAXOS_ACCEPT:
    kv_paxos_accepted accepted;
case KV_PHASE_PAXOS_FETCH:
    kv_paxos_fetched fetched;
case KV_PHASE_PAXOS_SUBMIT:
    kv_paxos_submitted submitted;
case KV_PHASE_PAXOS_READ_INDEX:
    kv_paxos_read_index_answer read_index;
case KV_PHASE_TXN_PREPARE:
    kv_txn_prepared txn_prepared;
case KV_PHASE_TXN_VOTES:
    kv_txn_noted txn_votes_noted;
case KV_PHASE_TXN_DECIDE:
    kv_txn_decided txn_decided;
case KV_PHASE_TXN_QUERY:
    kv_txn_outcome txn_outcome;
case KV_PHASE_TXN_SUBMIT:
    kv_txn_submitted txn_submitted;
case KV_PHASE_TXN_ENDED:
    kv_txn_noted txn_ended_noted;
};

struct kv_rput_ok {
    kv_envelope envelope;
    kv_peer_answer answer;
    kv_extension extension;
};

union kv_rput_result switch (kv_status status) {
case KV_OK:
    kv_rput_ok ok;
default:
    kv_failure failure;
};

/*
 * MEET: replicas tell one another which disk they have, and what they remember of the disks of the
 * others. They do so when they connect, twice a second, and when something changes. Until then they
 * take no RPUT from one another.
 * src/replication/admission/PROTOCOL.txt has the rules.
 */

struct kv_member_disk {
    unsigned int replica;
    opaque disk[KV_DISK_ID_SIZE];
};

/* One start of a replica, drawn at random (0: none), and the number of batches that its log had
   written by then since the directory was created; replication forward: the position. */
struct kv_progress {
    unsigned hyper start;
    unsigned hyper batch;
};

struct kv_meeting {
    opaque disk[KV_DISK_ID_SIZE];   /* of the sender's data directory */
    bool upgraded;                  /* that directory was created by a release without disk ids */
    kv_progress progress;           /* of the sender; `start` is the incarnation of its RPUTs */
    bool ready;                     /* it has asked what the others remember, and may take part */
    unsigned int replicas<KV_REPLICAS_MAX>;     /* in its replicas file */
    kv_member_disk disks<KV_REPLICAS_MAX>;      /* the disks that it has written down */
    bool founded;                   /* it knows that all replicas have written down these disks */
    kv_progress known;              /* what the sender remembers of the recipient */
    bool other_start;               /* another start of the recipient is connected to the sender */
    bool accepts;                   /* it takes RPUTs from the recipient */
    kv_reason refusal;              /* why it will never take them; empty: it may */
    kv_reason trouble;              /* why it serves no clients; empty: it serves them */
    bool has_room;                  /* its disk and its memory have room for writes */
    unsigned hyper members_at;      /* the slot of the newest member list that it knows; 0: none */
    kv_member_list members;         /* that list */
};

struct kv_meet_args {
    kv_envelope envelope;
    kv_meeting meeting;
    kv_extension extension;
};

struct kv_meet_ok {
    kv_envelope envelope;
    kv_meeting meeting;
    kv_extension extension;
};

union kv_meet_result switch (kv_status status) {
case KV_OK:
    kv_meet_ok ok;
default:
    kv_failure failure;
};

/*
 * STATE_FILES, STATE_PART: a replica that has missed writes which no log keeps any more fetches the
 * whole state of another one. STATE_FILES makes a copy of the state. The copy consists of files
 * that do not change. STATE_PART reads a part of one of them. The answering replica keeps one copy
 * at a time, and drops it when no part of it was asked for in a minute; then KV_UNAVAILABLE says
 * so, and the caller asks for a new copy. A file with the same hash need not be sent again.
 * src/base/env/state_files.h has the rules.
 */

const KV_STATE_FILES_MAX = 65536;
const KV_STATE_FILE_NAME_MAX = 64;
const KV_STATE_FILE_HASH_SIZE = 16;
const KV_STATE_PART_MAX = 1048576;

struct kv_state_wanted {
    unsigned hyper above;           /* a state is of use only if its position is above this one */
};

struct kv_state_file {
    string name<KV_STATE_FILE_NAME_MAX>;    /* letters, digits, '-', '_' and '.' */
    unsigned hyper size;                    /* bytes */
    opaque hash[KV_STATE_FILE_HASH_SIZE];   /* XXH3, 128 bits, big-endian */
};

struct kv_state_files {
    unsigned hyper copy;            /* the number of this copy at the answering replica */
    unsigned hyper position;        /* the state has at least the writes up to this one */
    kv_state_file files<KV_STATE_FILES_MAX>;
};

struct kv_state_part_wanted {
    unsigned hyper copy;
    unsigned int file;              /* its place in the list of files, from 0 */
    unsigned hyper offset;          /* bytes */
    unsigned int size;
};

struct kv_state_part {
    opaque data<KV_STATE_PART_MAX>; /* as many bytes as were asked for */
};

struct kv_state_files_args {
    kv_envelope envelope;
    kv_state_wanted wanted;
    kv_extension extension;
};

struct kv_state_files_ok {
    kv_envelope envelope;
    kv_state_files files;
    kv_extension extension;
};

union kv_state_files_result switch (kv_status status) {
case KV_OK:
    kv_state_files_ok ok;
default:
    kv_failure failure;
};

struct kv_state_part_args {
    kv_envelope envelope;
    kv_state_part_wanted wanted;
    kv_extension extension;
};

struct kv_state_part_ok {
    kv_envelope envelope;
    kv_state_part part;
    kv_extension extension;
};

union kv_state_part_result switch (kv_status status) {
case KV_OK:
    kv_state_part_ok ok;
default:
    kv_failure failure;
};

/*
 * HASH_STATE: under replication paxos, replicas compare their states. The leader names a position
 * that the others have not reached yet, and each replica asks all others for the hash of their
 * state there. The answer comes when the state is hashed, which may take minutes. KV_UNAVAILABLE:
 * this replica was past the position already, or cannot hash.
 *
 * Under forward, since 0.6.0, the position is ignored. The answer is the hash of the present state,
 * with 0 for every version.
 */

struct kv_hash_wanted {
    unsigned hyper position;
};

struct kv_hash_state_args {
    kv_envelope envelope;
    kv_hash_wanted wanted;
    kv_extension extension;
};

struct kv_hash_state_ok {
    kv_envelope envelope;
    kv_state_hash state_hash;
    kv_extension extension;
};

union kv_hash_state_result switch (kv_status status) {
case KV_OK:
    kv_hash_state_ok ok;
default:
    kv_failure failure;
};

/*
 * CHANGE_LIST: under replication 2pc and forward, the members agree on a new member list.
 * src/server/members/PROTOCOL.txt has the rules.
 */

const KV_LIST_IN_DOUBT_MAX = 65536;

enum kv_list_step {
    KV_LIST_PAUSE = 1,              /* begin no writes, and end those under way */
    KV_LIST_PREPARE = 2,            /* write the next list down, and wait for the outcome */
    KV_LIST_ABORT = 3,              /* nothing changes: go on */
    KV_LIST_ASK = 4,                /* what became of the change */
    KV_LIST_STATE = 5               /* the sender is new, and wants the state and then its vote */
};

/* A transaction of the lost member, which has coordinated it. */
struct kv_list_transaction {
    unsigned hyper incarnation;
    unsigned hyper number;
};

struct kv_list_request {
    kv_list_step step;
    unsigned hyper change;          /* the number of this change, drawn at random. KV_LIST_STATE:
                                       `notes` of STATE_CHANGES, or 0 */
    unsigned hyper present;         /* the slot of the list that it changes */
    bool pauses;                    /* KV_LIST_PAUSE: the voters change; KV_LIST_STATE: all members
                                       shall pause now */
    unsigned int lost;              /* a member that never comes back; 0: all answer */
    kv_list_transaction transactions<KV_LIST_IN_DOUBT_MAX>; /* KV_LIST_PAUSE: in doubt somewhere;
                                       KV_LIST_PREPARE: committed */
    unsigned hyper slot;            /* of the next list */
    kv_member_list next;            /* KV_LIST_PREPARE, KV_LIST_ASK */
    unsigned int source;            /* KV_LIST_STATE: the replica whose state the sender has; 0: it
                                       has none */
    unsigned hyper position;        /* of that state */
};

struct kv_list_in_doubt {
    kv_list_transaction transaction;
    opaque key<KV_LARGE_KEY_MAX>;         /* the first one that it locks; empty: it is not told */
};

struct kv_list_answer {
    bool done;
    kv_reason reason;               /* why the step is refused; empty: it is not */
    unsigned hyper position;        /* KV_LIST_PAUSE: the slot of a list without an outcome, or 0;
                                       KV_LIST_STATE: of the state of the answering replica */
    kv_list_in_doubt in_doubt<KV_LIST_IN_DOUBT_MAX>;
    kv_list_transaction committed<KV_LIST_IN_DOUBT_MAX>;    /* those of the request that are
                                       committed here */
};

struct kv_change_list_args {
    kv_envelope envelope;
    kv_list_request request;
    kv_extension extension;
};

struct kv_change_list_ok {
    kv_envelope envelope;
    kv_list_answer answer;
    kv_extension extension;
};

union kv_change_list_result switch (kv_status status) {
case KV_OK:
    kv_change_list_ok ok;
default:
    kv_failure failure;
};

/*
 * STATE_CHANGES (KV_FEATURE_STATE_CHANGES): under replication 2pc and forward, a new replica that
 * has loaded a copy of a member's state asks that member what has changed since. The answer is an
 * encoded kv_state_changes, in parts. src/server/members/PROTOCOL.txt has the rules.
 */

const KV_CHANGES_PART_MAX = 1048576;    /* bytes */
const KV_CHANGES_MAX = 1048576;         /* keys, and replies, in one kv_state_changes */

struct kv_key_change {
    kv_key key;
    kv_entry_if_there entry;
};

struct kv_reply_change {
    unsigned hyper client;
    unsigned hyper sequence;
    unsigned int outcome;           /* as in src/store/FORMAT.txt; 0: the reply is dropped */
    unsigned hyper key_version;
    unsigned hyper position;
    unsigned hyper first_outstanding;
    bool has_result;
    opaque result<KV_STEPS_RESULT_MAX>;
};

struct kv_state_changes {
    unsigned hyper reached;         /* the last position of these changes */
    unsigned hyper epoch;
    kv_key_change keys<KV_CHANGES_MAX>;
    kv_reply_change replies<KV_CHANGES_MAX>;
};

struct kv_changes_wanted {
    unsigned hyper notes;           /* of the last answer; 0: the sender has an unchanged copy */
    unsigned hyper after;           /* the position of its state */
    unsigned int offset;            /* the bytes that it has of the answer */
};

struct kv_changes_part {
    unsigned hyper notes;           /* identifies the member's notes; 0: it lacks these changes */
    unsigned hyper position;        /* of the member's state */
    unsigned int size;              /* of all parts */
    opaque data<KV_CHANGES_PART_MAX>;
};

struct kv_state_changes_args {
    kv_envelope envelope;
    kv_changes_wanted wanted;
    kv_extension extension;
};

struct kv_state_changes_ok {
    kv_envelope envelope;
    kv_changes_part part;
    kv_extension extension;
};

union kv_state_changes_result switch (kv_status status) {
case KV_OK:
    kv_state_changes_ok ok;
default:
    kv_failure failure;
};

/*
 * FEATURES (KV_FEATURE_FEATURES): a replica asks each start of a peer for its release. A peer
 * counts as down if its release is before 0.5.0, or if its number is below the cluster's level.
 *
 * The level says which commands may be in the log: 72 for those of 0.5.0, and from 0.6.0 on the
 * number of the release. KV_COMMAND_LEVEL raises it; src/server/members/PROTOCOL.txt has the rules.
 *
 * RAISE_LEVEL (KV_FEATURE_LEASES) has the same types, and only members of 0.5.0 call it, before
 * they propose a level. A member answers when its data directory has a durable mark of that level.
 */

struct kv_features_args {
    kv_envelope envelope;
    kv_features features;           /* of the sender */
    kv_extension extension;
};

struct kv_features_ok {
    kv_envelope envelope;
    kv_features features;
    kv_extension extension;
};

union kv_features_result switch (kv_status status) {
case KV_OK:
    kv_features_ok ok;
default:
    kv_failure failure;
};

/* REPORT (KV_FEATURE_REPORT): a replica asks a peer for what the status page shows of it. */

const KV_REPORT_MAX = 32768;        /* bytes of a status */
const KV_BUCKETS = 20;

struct kv_report_args {
    kv_envelope envelope;
    kv_extension extension;
};

/* A bucket counts the calls since the start that have taken up to 25 us times 2 to the power of its
   index, and are in no bucket before. The last one has all others. */
struct kv_report_ok {
    kv_envelope envelope;
    opaque status<KV_REPORT_MAX>;   /* the XDR encoding of a kv_status_result, without keys */
    unsigned hyper reads[KV_BUCKETS];
    unsigned hyper writes[KV_BUCKETS];
    unsigned hyper disk_free_bytes;
    kv_extension extension;
};

union kv_report_result switch (kv_status status) {
case KV_OK:
    kv_report_ok ok;
default:
    kv_failure failure;
};

/* PEER_RECENT (KV_FEATURE_RECENT): the same as RECENT, for the status page of a peer. */

struct kv_peer_recent_ok {
    kv_envelope envelope;
    kv_recent recent;
    kv_extension extension;
};

union kv_peer_recent_result switch (kv_status status) {
case KV_OK:
    kv_peer_recent_ok ok;
default:
    kv_failure failure;
};

/* PEER_LINEAGE (KV_FEATURE_LINEAGE): the same as LINEAGE. A new member so learns the former ids. */

struct kv_peer_lineage_ok {
    kv_envelope envelope;
    kv_lineage lineage;
    kv_extension extension;
};

union kv_peer_lineage_result switch (kv_status status) {
case KV_OK:
    kv_peer_lineage_ok ok;
default:
    kv_failure failure;
};

/* PEER_NOTES (KV_FEATURE_NOTES): the same as NOTES, for the status page of a peer. */

struct kv_peer_notes_ok {
    kv_envelope envelope;
    kv_notes notes;
    kv_extension extension;
};

union kv_peer_notes_result switch (kv_status status) {
case KV_OK:
    kv_peer_notes_ok ok;
default:
    kv_failure failure;
};

/* PEER_RESTORE (KV_FEATURE_RESTORE): the members agree on a restore. It needs no admission, and the
   envelopes may name another cluster. HOLD is answered by YES or NO, and ASK by WAIT, DONE or NO.
   The driver also sends DONE and NO as calls, whose answers mean nothing. */

const KV_RESTORE_HOLD = 1;
const KV_RESTORE_ASK = 2;
const KV_RESTORE_YES = 3;
const KV_RESTORE_WAIT = 4;
const KV_RESTORE_DONE = 5;
const KV_RESTORE_NO = 6;

struct kv_restore_message {
    kv_envelope envelope;
    unsigned int word;
    opaque id[KV_CLUSTER_ID_SIZE];          /* of the restore */
    opaque cluster[KV_CLUSTER_ID_SIZE];     /* of the sender */
    opaque disk[KV_DISK_ID_SIZE];           /* the same */
    unsigned hyper ticket;          /* HOLD */
    kv_reason reason;               /* NO */
    kv_extension extension;
};

union kv_peer_restore_result switch (kv_status status) {
case KV_OK:
    kv_restore_message ok;
default:
    kv_failure failure;
};

/* ---- the programs ---------------------------------------------------------------------------
 *
 * They come after all types: rpcgen for Java wants it so.
 */

program KV_PROG {
    version KV_V1 {
        kv_put_result PUT(kv_put_args) = 1;
        kv_get_result GET(kv_get_args) = 2;
        kv_del_result DEL(kv_del_args) = 3;
        kv_replicas_result REPLICAS(kv_replicas_args) = 4;
        kv_status_result STATUS(kv_status_args) = 5;
        kv_transact_result TXN(kv_transact_args) = 6;
        kv_range_result RANGE(kv_range_args) = 7;
        kv_session_result SESSION(kv_session_args) = 8;
        kv_members_result MEMBERS(kv_members_args) = 9;
        kv_change_members_result CHANGE_MEMBERS(kv_change_members_args) = 10;
        kv_join_result JOIN(kv_join_args) = 11;
        kv_watch_result WATCH(kv_watch_args) = 12;
        kv_number_result LEASE_GRANT(kv_lease_grant_args) = 13;
        kv_lease_renew_result LEASE_RENEW(kv_lease_renew_args) = 14;
        kv_number_result LEASE_REVOKE(kv_lease_revoke_args) = 15;
        kv_lease_read_result LEASE_READ(kv_lease_read_args) = 16;
        kv_number_result COMPACT(kv_compact_args) = 17;
        kv_whoami_result WHOAMI(kv_whoami_args) = 18;
        kv_health_result HEALTH(kv_health_args) = 19;
        kv_limit_result LIMIT(kv_limit_args) = 20;
        kv_recent_result RECENT(kv_recent_args) = 21;
        kv_number_result CANCEL(kv_cancel_args) = 22;
        kv_trace_result TRACE(kv_trace_args) = 23;
        kv_notes_result NOTES(kv_notes_args) = 24;
        kv_restore_result RESTORE(kv_restore_args) = 25;
        kv_times_result TIMES(kv_times_args) = 26;
        kv_purge_result PURGE(kv_purge_args) = 27;
        kv_lineage_result LINEAGE(kv_lineage_args) = 28;
        kv_greet_result GREET(kv_greet_args) = 29;
    } = 1;
    version KV_V2 {
        kv_put_result PUT(kv_put_args) = 1;
        kv_get_result GET(kv_get_args) = 2;
        kv_del_result DEL(kv_del_args) = 3;
        kv_replicas_result REPLICAS(kv_replicas_args) = 4;
        kv_status_result STATUS(kv_status_args) = 5;
        kv_transact_result TXN(kv_transact_args) = 6;
        kv_range_result RANGE(kv_range_args) = 7;
        kv_session_result SESSION(kv_session_args) = 8;
        kv_members_result MEMBERS(kv_members_args) = 9;
        kv_change_members_result CHANGE_MEMBERS(kv_change_members_args) = 10;
        kv_join_result JOIN(kv_join_args) = 11;
        kv_watch_result WATCH(kv_watch_args) = 12;
        kv_number_result LEASE_GRANT(kv_lease_grant_args) = 13;
        kv_lease_renew_result LEASE_RENEW(kv_lease_renew_args) = 14;
        kv_number_result LEASE_REVOKE(kv_lease_revoke_args) = 15;
        kv_lease_read_result LEASE_READ(kv_lease_read_args) = 16;
        kv_number_result COMPACT(kv_compact_args) = 17;
        kv_whoami_result WHOAMI(kv_whoami_args) = 18;
        kv_health_result HEALTH(kv_health_args) = 19;
        kv_limit_result LIMIT(kv_limit_args) = 20;
        kv_recent_result RECENT(kv_recent_args) = 21;
        kv_number_result CANCEL(kv_cancel_args) = 22;
        kv_trace_result TRACE(kv_trace_args) = 23;
        kv_notes_result NOTES(kv_notes_args) = 24;
        kv_restore_result RESTORE(kv_restore_args) = 25;
        kv_times_result TIMES(kv_times_args) = 26;
        kv_purge_result PURGE(kv_purge_args) = 27;
        kv_lineage_result LINEAGE(kv_lineage_args) = 28;
        kv_greet_result GREET(kv_greet_args) = 29;
    } = 2;
} = 0x20006b76;

program KV_PEER_PROG {
    version KV_PEER_V1 {
        kv_rput_result RPUT(kv_rput_args) = 1;
        kv_meet_result MEET(kv_meet_args) = 2;
        kv_state_files_result STATE_FILES(kv_state_files_args) = 3;
        kv_state_part_result STATE_PART(kv_state_part_args) = 4;
        kv_hash_state_result HASH_STATE(kv_hash_state_args) = 5;
        kv_change_list_result CHANGE_LIST(kv_change_list_args) = 6;
        kv_features_result FEATURES(kv_features_args) = 7;
        kv_state_changes_result STATE_CHANGES(kv_state_changes_args) = 8;
        kv_features_result RAISE_LEVEL(kv_features_args) = 9;
        kv_report_result REPORT(kv_report_args) = 10;
        kv_peer_recent_result PEER_RECENT(kv_report_args) = 11;
        kv_peer_notes_result PEER_NOTES(kv_report_args) = 12;
        kv_peer_restore_result PEER_RESTORE(kv_restore_message) = 13;
        kv_peer_lineage_result PEER_LINEAGE(kv_report_args) = 14;
    } = 1;
} = 0x20006b77;

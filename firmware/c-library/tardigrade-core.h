/**
 * Tardigrade's reliability algorithms for C and C++ programs. `tardi build core` translated them from the
 * same source that the gateway and the boards run.
 *
 * You own all memory, and pass in the time and the random numbers. Nothing here allocates, blocks, or keeps a
 * global. Initialise an object before you use it, and do not touch its members. Several tasks or interrupts
 * may share a ring, queue, stack, map or seqlock. Protect any other object with a lock of your own.
 *
 * `now_us` is microseconds of a clock that never goes back. Functions that return `int`, `int32_t` or
 * `int64_t` return a negative status when they fail.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#include "build.generated.h"

/* Statuses. They are the negatives of Tardigrade's error codes. */

#define TARDI_NO_ROOM (-202)           /* POOL_FULL */
#define TARDI_ARGUMENT (-203)          /* ARGUMENT */
#define TARDI_OUTBOX_FULL (-308)       /* QUEUE_FULL */
#define TARDI_BREAKER_OPEN (-700)      /* BREAKER_OPEN */
#define TARDI_RETRIES_EXHAUSTED (-701) /* RETRIES_EXHAUSTED */
#define TARDI_RATE_LIMITED (-702)      /* RATE_LIMITED */
#define TARDI_CLOCK_DRIFT (-704)       /* CLOCK_DRIFT */
#define TARDI_FULL (-800)              /* SHARED_FULL */
#define TARDI_EMPTY (-801)             /* SHARED_EMPTY */
#define TARDI_STALLED (-802)           /* SHARED_STALLED */
#define TARDI_ABSENT (-805)            /* SHARED_KEY_ABSENT */
#define TARDI_NO_LEADER (-900)         /* RAFT_NO_LEADER */
#define TARDI_LOG_FULL (-903)          /* RAFT_LOG_FULL */
#define TARDI_BAD_MESSAGE (-906)       /* RAFT_MESSAGE */
#define TARDI_STATE_LOST (-908)        /* RAFT_STATE_LOST */
#define TARDI_STOPPED (-909)           /* RAFT_STOPPED */

/*
 * Circuit breaker: stops calling something that keeps failing, and later probes whether it has recovered.
 *
 *   int32_t permit = tardi_breaker_acquire(&breaker, now_us());
 *   if (permit > 0)
 *     tardi_breaker_return(&breaker, permit, send() ? TARDI_SUCCESS : TARDI_FAILURE, 0, now_us());
 */

typedef struct { uint64_t memory[TARDI_BREAKER_WORDS]; } tardi_breaker_t;

/** Set `open_ms` and at least one condition for opening. Members that are 0 are off, or have a default. */
typedef struct {
  /** How long the breaker refuses calls before it lets a probe through. */
  uint32_t open_ms;
  /** Opens after this many failures in a row, at most 65535. */
  uint32_t failures_in_a_row;
  /** Opens when this many thousandths of the last `window_calls` calls (at most 256) failed or were slow. */
  uint32_t failure_per_mille, slow_per_mille, window_calls;
  /** A call that takes this long is slow. */
  uint32_t slow_us;
  /** The shares count from this many calls on. The default is `window_calls`. */
  uint32_t calls_min;
  /** The probes that may run at once, and the successes that close the breaker. Both default to 1. */
  uint32_t probes, successes;
  /** Opens again if the probes have given no verdict within this time. The default is `open_ms`. */
  uint32_t half_open_ms;
} tardi_breaker_options_t;

typedef enum { TARDI_STATE_CLOSED, TARDI_STATE_OPEN, TARDI_STATE_HALF_OPEN } tardi_breaker_state_t;
/** A cancelled call says nothing about the other side. */
typedef enum { TARDI_SUCCESS, TARDI_FAILURE, TARDI_CANCELLED } tardi_outcome_t;

int tardi_breaker_init(tardi_breaker_t* breaker, const tardi_breaker_options_t* options);
/** Returns a permit above 0, which you must return once, or TARDI_BREAKER_OPEN. */
int32_t tardi_breaker_acquire(tardi_breaker_t* breaker, uint64_t now_us);
/** Returns the breaker's new state. `took_us` may be 0 if you do not watch for slow calls. */
int tardi_breaker_return(tardi_breaker_t* breaker, int32_t permit, tardi_outcome_t outcome, uint32_t took_us,
                         uint64_t now_us);
tardi_breaker_state_t tardi_breaker_state(const tardi_breaker_t* breaker, uint64_t now_us);

/* Retry: says how long to wait before another attempt. */

typedef struct { uint64_t memory[TARDI_RETRY_WORDS]; } tardi_retry_t;
typedef enum { TARDI_EXPONENTIAL, TARDI_CONSTANT, TARDI_LINEAR, TARDI_FIBONACCI } tardi_backoff_t;
/**
 * Full jitter waits between 0 and the back-off, and equal jitter between half of it and all of it.
 * Decorrelated jitter waits between the base and three times the previous wait.
 */
typedef enum {
  TARDI_NO_JITTER,
  TARDI_FULL_JITTER,
  TARDI_EQUAL_JITTER,
  TARDI_DECORRELATED_JITTER
} tardi_jitter_t;

typedef struct {
  /** The first wait and the longest one. */
  uint32_t base_us, cap_us;
  /** The attempts in all, including the first. 0 means no limit. */
  uint32_t attempts;
  tardi_backoff_t backoff;
  tardi_jitter_t jitter;
} tardi_retry_options_t;

int tardi_retry_init(tardi_retry_t* retry, const tardi_retry_options_t* options);
/** Returns the microseconds to wait after `failures` (1 or more) attempts, or TARDI_RETRIES_EXHAUSTED. */
int64_t tardi_retry_next(tardi_retry_t* retry, uint32_t failures, uint32_t random_bits);

/*
 * Rate limiters. Each allows `limit` tokens in `period_us`. A take returns 0 or TARDI_RATE_LIMITED, or
 * TARDI_ARGUMENT for more tokens than it could ever allow.
 */

/** A token bucket starts full, and saves up to `burst` tokens. */
typedef struct { uint64_t memory[TARDI_BUCKET_WORDS]; } tardi_bucket_t;
int tardi_bucket_init(tardi_bucket_t* bucket, uint32_t limit, uint32_t period_us, uint32_t burst,
                      uint64_t now_us);
int tardi_bucket_take(tardi_bucket_t* bucket, uint32_t tokens, uint64_t now_us);
/** Returns the time until `tokens` can be taken. */
uint64_t tardi_bucket_wait_us(const tardi_bucket_t* bucket, uint32_t tokens, uint64_t now_us);

/** GCRA decides as a token bucket does, and can also spread a burst out evenly. */
typedef struct { uint64_t memory[TARDI_GCRA_WORDS]; } tardi_gcra_t;
int tardi_gcra_init(tardi_gcra_t* gcra, uint32_t limit, uint32_t period_us, uint32_t burst);
int tardi_gcra_take(tardi_gcra_t* gcra, uint32_t tokens, uint64_t now_us);
/** Takes a place in a queue of `burst` tokens, and returns the microseconds to wait for its turn. */
int64_t tardi_gcra_reserve(tardi_gcra_t* gcra, uint32_t tokens, uint64_t now_us);

/**
 * A window counts tokens for each period, so twice the limit can pass around the end of a period. A sliding
 * window also counts a share of the previous period.
 */
typedef struct { uint64_t memory[TARDI_WINDOW_WORDS]; bool is_sliding; } tardi_window_t;
int tardi_window_init(tardi_window_t* window, uint32_t limit, uint32_t period_us, bool is_sliding,
                      uint64_t now_us);
int tardi_window_take(tardi_window_t* window, uint32_t tokens, uint64_t now_us);

/* Logical clocks: timestamps that order the events of several devices. */

/** A hybrid logical clock follows the wall clock, and never goes back. A timestamp is ms << 16 | count. */
typedef struct { uint64_t memory[TARDI_HLC_WORDS]; } tardi_hlc_t;
/** Starts after `floor`, which is 0 or the limit that you stored before a restart. */
void tardi_hlc_init(tardi_hlc_t* clock, uint32_t drift_ms_max, uint64_t floor);
/** Returns a timestamp above all earlier ones, or 0 if you must store and set a new limit first. */
uint64_t tardi_hlc_tick(tardi_hlc_t* clock, uint64_t wall_ms);
/** Takes in a received timestamp. Returns TARDI_CLOCK_DRIFT if it is more than `drift_ms_max` ahead. */
int tardi_hlc_receive(tardi_hlc_t* clock, uint64_t wall_ms, uint64_t remote);
/** To keep the order across restarts, store this limit durably, and then pass it to tardi_hlc_set_limit(). */
uint64_t tardi_hlc_next_limit(const tardi_hlc_t* clock, uint64_t wall_ms, uint32_t ahead_ms);
void tardi_hlc_set_limit(tardi_hlc_t* clock, uint64_t limit);

/** A Lamport clock is a counter that jumps above every timestamp that it receives. */
typedef struct { uint64_t memory[TARDI_LAMPORT_WORDS]; } tardi_lamport_t;
void tardi_lamport_init(tardi_lamport_t* clock, uint64_t last);
uint64_t tardi_lamport_tick(tardi_lamport_t* clock);
/** Returns TARDI_CLOCK_DRIFT for a timestamp that is more than 2^40 ahead. */
int tardi_lamport_receive(tardi_lamport_t* clock, uint64_t remote);

/** A vector clock of up to eight nodes also tells when two events were concurrent. A node's id is not 0. */
typedef struct { uint64_t memory[TARDI_VECTOR_WORDS]; } tardi_vector_t;
typedef enum { TARDI_EQUAL, TARDI_BEFORE, TARDI_AFTER, TARDI_CONCURRENT } tardi_order_t;
void tardi_vector_init(tardi_vector_t* clock);
/** Counts an event at a node. Returns TARDI_NO_ROOM for a ninth node. */
int tardi_vector_tick(tardi_vector_t* clock, uint64_t node);
uint64_t tardi_vector_get(const tardi_vector_t* clock, uint64_t node);
/** Takes the higher counter of each node. `other` may be the bytes of a clock that another device sent. */
int tardi_vector_merge(tardi_vector_t* clock, const tardi_vector_t* other);
/** Returns the tardi_order_t of `clock` relative to `other`. */
int tardi_vector_compare(const tardi_vector_t* clock, const tardi_vector_t* other);

/*
 * Ring: passes items from one writer to one reader. Each of them may be a task, an interrupt or another core.
 * No call waits, and none masks interrupts. `capacity` is a power of two.
 *
 *   static uint64_t memory[TARDI_RING_WORDS(64, sizeof(sample_t))];
 *   tardi_ring_t* ring = tardi_ring_init(memory, sizeof memory, 64, sizeof(sample_t));
 */

typedef struct tardi_ring tardi_ring_t;
#define TARDI_RING_WORDS(capacity, item_bytes) (TARDI_RING_HEADER_WORDS + ((capacity) * (item_bytes) + 7) / 8)
/** Returns NULL if a size is invalid, or if the memory is too small. */
tardi_ring_t* tardi_ring_init(uint64_t* memory, size_t memory_bytes, uint32_t capacity, uint32_t item_bytes);
/** These copy up to `count` items, and return how many they copied. */
uint32_t tardi_ring_write(tardi_ring_t* ring, const void* items, uint32_t count);
uint32_t tardi_ring_read(tardi_ring_t* ring, void* items, uint32_t count);
uint32_t tardi_ring_count(const tardi_ring_t* ring);

/*
 * Queue: passes items between any number of writers and readers. `capacity` is a power of two, at least 2.
 *
 * TARDI_STALLED means that the next slot belongs to a call that was interrupted. Treat it like TARDI_FULL or
 * TARDI_EMPTY, and try again later. Do not loop on it in an interrupt or in a task of higher priority,
 * because the interrupted call then never finishes.
 */

typedef struct tardi_queue tardi_queue_t;
#define TARDI_QUEUE_WORDS(capacity, item_bytes) \
  (TARDI_QUEUE_HEADER_WORDS + (capacity) * (1 + ((item_bytes) + 7) / 8))
/** Returns NULL if a size is invalid, or if the memory is too small. */
tardi_queue_t* tardi_queue_init(uint64_t* memory, size_t memory_bytes, uint32_t capacity, uint32_t item_bytes);
/** Returns 0, TARDI_FULL or TARDI_STALLED. */
int tardi_queue_push(tardi_queue_t* queue, const void* item);
/** Returns 0, TARDI_EMPTY or TARDI_STALLED. */
int tardi_queue_pop(tardi_queue_t* queue, void* item);

/*
 * Stack: returns the newest item first, for any number of writers and readers. It is safe from the ABA
 * problem, so a stack of pointers can serve as a pool of buffers. An interrupted call holds one slot, and
 * delays nobody.
 */

typedef struct tardi_stack tardi_stack_t;
#define TARDI_STACK_WORDS(capacity, item_bytes) \
  (TARDI_STACK_HEADER_WORDS + ((capacity) + 15) / 16 * 16 + ((capacity) * (item_bytes) + 7) / 8)
/** Returns NULL if a size is invalid, or if the memory is too small. */
tardi_stack_t* tardi_stack_init(uint64_t* memory, size_t memory_bytes, uint32_t capacity, uint32_t item_bytes);
/** Returns 0 or TARDI_FULL. */
int tardi_stack_push(tardi_stack_t* stack, const void* item);
/** Returns 0 or TARDI_EMPTY. */
int tardi_stack_pop(tardi_stack_t* stack, void* item);

/*
 * Hash map: has 64-bit keys and 32-bit values, for any number of writers and readers. No call waits for
 * another. The key 0 is refused with TARDI_ARGUMENT.
 *
 * `capacity` is a power of two, at least 4. It limits the different keys that the map ever gets, because a
 * deleted key keeps its slot. A call may search every slot of a full map, so leave a quarter of them free.
 */

typedef struct tardi_map tardi_map_t;
#define TARDI_MAP_WORDS(capacity) (TARDI_MAP_HEADER_WORDS + 2 * (capacity))
/** Returns NULL if the capacity is invalid, or if the memory is too small. */
tardi_map_t* tardi_map_init(uint64_t* memory, size_t memory_bytes, uint32_t capacity);
/** Returns the value, or TARDI_ABSENT. */
int64_t tardi_map_get(const tardi_map_t* map, uint64_t key);
/** Returns 0 or TARDI_FULL. */
int tardi_map_set(tardi_map_t* map, uint64_t key, uint32_t value);
/** Sets a key that has no value. Returns 1 if it did, 0 if the key has a value, or TARDI_FULL. */
int tardi_map_add(tardi_map_t* map, uint64_t key, uint32_t value);
/** Sets a key whose value is `expected`. Returns 1 if it did, 0 if the value differs, or TARDI_ABSENT. */
int tardi_map_compare_and_set(tardi_map_t* map, uint64_t key, uint32_t expected, uint32_t value);
/** Returns the value that the key had, or TARDI_ABSENT. */
int64_t tardi_map_delete(tardi_map_t* map, uint64_t key);
/** Returns how many keys have a value. The count can be off by one for each call that is under way. */
uint32_t tardi_map_count(const tardi_map_t* map);
/** Returns another key that has a value, or 0 after the last one. Start with a `cursor` of 0. */
uint64_t tardi_map_next_key(const tardi_map_t* map, uint32_t* cursor);

/*
 * Seqlock: holds the latest value of a struct, for one writer and any number of readers. No call waits, and
 * none masks interrupts. A reader that interrupts the writer gets the previous value at its first attempt.
 */

typedef struct tardi_seqlock tardi_seqlock_t;
#define TARDI_SEQLOCK_WORDS(value_bytes) (TARDI_SEQLOCK_HEADER_WORDS + ((value_bytes) + 63) / 64 * 16)
#define TARDI_SEQLOCK_ATTEMPTS 8
/** Returns NULL if the size is invalid, or if the memory is too small. */
tardi_seqlock_t* tardi_seqlock_init(uint64_t* memory, size_t memory_bytes, uint32_t value_bytes);
void tardi_seqlock_write(tardi_seqlock_t* lock, const void* value);
/**
 * Returns 0, or TARDI_EMPTY before the first write. Returns TARDI_STALLED if the writer finished a new value
 * during each attempt. In that case `value` may be a mixture, so do not use it.
 */
int tardi_seqlock_read(const tardi_seqlock_t* lock, void* value);

/**
 * A queue needs compare-and-swap, which the Cortex-M0+ and RV32IMC lack. A stack and a map need it for 64
 * bits, which every Cortex-M and RV32 lacks. ESP-IDF, Zephyr and the Pico SDK provide it. In another program
 * for such a processor, define these two. They mask interrupts and restore them, and must work in tasks and
 * in interrupts. If two cores share an object, these functions must also take and release a spinlock.
 */
uint32_t tardi_mask_interrupts(void);
void tardi_restore_interrupts(uint32_t before);

/*
 * Raft: keeps a small state the same on several devices, as long as a majority of them can reach each other.
 * Every node applies the same commands in the same order. The members are fixed.
 */

#define TARDI_RAFT_MEMBERS_MAX 7
#define TARDI_RAFT_STATE_BYTES_MAX 384
#define TARDI_RAFT_COMMAND_BYTES_MAX 128
#define TARDI_RAFT_MESSAGE_BYTES_MAX 512
#define TARDI_RAFT_SAVED_BYTES_MAX 2208

typedef struct {
  /** The ids of all nodes, none of them 0, and the id of this one. */
  uint32_t members[TARDI_RAFT_MEMBERS_MAX], member_count, id;
  /** An election starts after one to two times `election_us`. A heartbeat may take a third of it at most. */
  uint32_t election_us, heartbeat_us;
  /**
   * The replicated state: plain bytes without pointers, the same on every node at first. Only apply() may
   * change it. Raft overwrites it at a restart, and on a node that has fallen behind. What you read from it
   * can be out of date.
   */
  void* state;
  uint32_t state_bytes;
  /** Must only change the state, because a node may skip commands, or repeat them after a restart. */
  void (*apply)(void* state, const void* command, uint32_t length);
  /** Sends a message. It may be lost, repeated or late, but it must not arrive damaged. */
  void (*send)(void* context, uint32_t to, const void* message, uint32_t length);
  /**
   * Replaces what was saved before, so that a power cut leaves either the old or the new bytes. It returns 0
   * when they are durable. It is called about once for each command and each election.
   */
  int (*save)(void* context, const void* bytes, uint32_t length);
  void* context;
} tardi_raft_options_t;

typedef struct {
  uint64_t memory[TARDI_RAFT_WORDS], buffer[TARDI_RAFT_SAVED_BYTES_MAX / 8];
  uint32_t configuration[2 + 2 * TARDI_RAFT_MEMBERS_MAX], saved_sequence;
  bool is_running;
  tardi_raft_options_t options;
} tardi_raft_t;

/**
 * Starts a node from the bytes that it saved last. `length` is 0 only at a node's very first start: a node
 * that has lost its bytes must not rejoin, because it could vote twice. Returns TARDI_STATE_LOST if the bytes
 * are damaged, or were saved with another id, other members or another state size.
 */
int tardi_raft_init(tardi_raft_t* raft, const tardi_raft_options_t* options, const void* saved,
                    uint32_t length, uint64_t now_us, uint32_t random_bits);
/**
 * Sends, saves and applies what is due. Call it after each receive or proposal, and at least once in
 * `heartbeat_us`. After save() has failed, this and the next two return TARDI_STOPPED until the next init.
 * The callbacks must not call this node's functions.
 */
int tardi_raft_poll(tardi_raft_t* raft, uint64_t now_us, uint32_t random_bits);
/** Takes in a message that another node sent. Returns 0 or TARDI_BAD_MESSAGE. */
int tardi_raft_receive(tardi_raft_t* raft, const void* message, uint32_t length, uint64_t now_us);
/**
 * Offers a command on any node. Returns 0, TARDI_NO_LEADER, TARDI_LOG_FULL or TARDI_OUTBOX_FULL. A command
 * that was taken can still be lost. Give it a number that apply() records in the state, propose it again
 * until that number shows, and let apply() ignore repetitions.
 */
int tardi_raft_propose(tardi_raft_t* raft, const void* command, uint32_t length);
/** Returns the leader's id, or 0 if none is known. */
uint32_t tardi_raft_leader(const tardi_raft_t* raft);

#ifdef __cplusplus
}
#endif

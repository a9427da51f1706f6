/**
 * Drives the Raft node of assembly/consensus/raft. Each save writes all that must last, so that a program
 * needs only to replace one value atomically, as NVS, Zephyr's settings and littlefs do:
 *
 *   header | the state after the entry `index`, padded to 8 bytes | later entries, laid out as in log.ts
 *
 * A snapshot is the whole state in one message.
 */
#include "core.h"
#include "crc32.h"

/** Applied entries that stay in the log, so that a follower which is a little late needs no snapshot. */
#define KEPT_ENTRIES 3u
#define IN_FLIGHT_ENTRIES 16u
#define IN_FLIGHT_BYTES 512u
#define ENTRY_COMMAND 1u
#define MEMBER_VOTER 1u
#define CHUNK_TAKEN 1

/** The addresses at which the core finds these members. */
#define BUFFER ((u32)offsetof(tardi_raft_t, buffer))
#define CONFIGURATION ((u32)offsetof(tardi_raft_t, configuration))

struct header {
  /** The CRC of the configuration, and then of everything after this word. */
  uint32_t crc;
  uint32_t id, state_bytes, vote;
  uint64_t term, index, index_term;
};

/** The beginning of a message, as message.ts lays it out. For a snapshot, `commit` is its size. */
struct message {
  uint32_t kind, length, from, to;
  uint64_t term, index, log_term, commit, context, time;
};

/* An entry takes 16 bytes and its payload, with up to 7 bytes of padding. */
_Static_assert(sizeof(struct header) + TARDI_RAFT_STATE_BYTES_MAX + RAFT_PAYLOAD_BYTES + RAFT_ENTRIES * 23 <=
                   TARDI_RAFT_SAVED_BYTES_MAX,
               "the buffer holds all that is saved");
_Static_assert(sizeof(struct message) + 8 + 8 * TARDI_RAFT_MEMBERS_MAX + TARDI_RAFT_STATE_BYTES_MAX <=
                       RAFT_MESSAGE_BYTES &&
                   RAFT_MESSAGE_BYTES == TARDI_RAFT_MESSAGE_BYTES_MAX,
               "a snapshot is one message");

static uint32_t configuration_bytes(const tardi_raft_t* raft) {
  return 8 + 8 * raft->options.member_count;
}
static uint32_t entries_at(const tardi_raft_t* raft) {
  return sizeof(struct header) + ((raft->options.state_bytes + 7) & ~7u);
}
static uint32_t crc_of_buffer(const tardi_raft_t* raft, uint32_t length) {
  uint32_t crc = crc32_update(0, raft->configuration, configuration_bytes(raft));
  return crc32_update(crc, (const uint8_t*)raft->buffer + 4, length - 4);
}

/** Sorts the members, so that nodes which list them in different orders agree. */
static bool take_members(tardi_raft_t* raft) {
  const tardi_raft_options_t* options = &raft->options;
  uint32_t count = options->member_count;
  if (count > TARDI_RAFT_MEMBERS_MAX) return false;
  bool has_self = false;
  raft->configuration[0] = count;
  for (uint32_t index = 0; index < count; index += 1) {
    uint32_t id = options->members[index], rank = 0, same = 0;
    for (uint32_t other = 0; other < count; other += 1) {
      rank += options->members[other] < id;
      same += options->members[other] == id;
    }
    if (id == 0 || same > 1) return false;
    raft->configuration[2 + 2 * rank] = id;
    raft->configuration[3 + 2 * rank] = MEMBER_VOTER;
    has_self |= id == options->id;
  }
  return has_self;
}

static bool restore(tardi_raft_t* raft, const void* saved, uint32_t length) {
  w2c_core* core = OF(raft);
  uint32_t bytes = configuration_bytes(raft), at = entries_at(raft);
  if (length == 0) return core_raftRestore(core, 0, 0, 0, 0, 0, CONFIGURATION, bytes) == 0;
  if (length < at || length > sizeof raft->buffer) return false;
  struct header header;
  memcpy(raft->buffer, saved, length);
  memcpy(&header, saved, sizeof header);
  if (header.crc != crc_of_buffer(raft, length) || header.id != raft->options.id ||
      header.state_bytes != raft->options.state_bytes)
    return false;
  if (core_raftRestore(core, 0, header.term, header.vote, header.index, header.index_term, CONFIGURATION,
                       bytes))
    return false;
  if (length > at && core_raftRestoreEntries(core, 0, BUFFER + at, length - at) != 0) return false;
  memcpy(raft->options.state, (const uint8_t*)saved + sizeof header, header.state_bytes);
  return true;
}

int tardi_raft_init(tardi_raft_t* raft, const tardi_raft_options_t* given, const void* saved, uint32_t length,
                    uint64_t now_us, uint32_t random_bits) {
  w2c_core* core = OF(raft);
  const tardi_raft_options_t options = *given;
  memset(raft, 0, sizeof *raft);
  raft->options = options;
  if (!options.state || options.state_bytes == 0 || options.state_bytes > TARDI_RAFT_STATE_BYTES_MAX ||
      !options.apply || !options.send || !options.save || !take_members(raft))
    return TARDI_ARGUMENT;
  core_raftInit(core, 0, options.id, RAFT_ENTRIES, RAFT_PAYLOAD_BYTES, RAFT_READS, RAFT_OUTBOX_BYTES,
                RAFT_MESSAGE_BYTES);
  if (core_raftConfigure(core, 0, options.election_us, options.heartbeat_us, 0, IN_FLIGHT_ENTRIES,
                         IN_FLIGHT_BYTES))
    return TARDI_ARGUMENT;
  if (!restore(raft, saved, length)) return TARDI_STATE_LOST;
  raft->saved_sequence = core_raftStateSequence(core, 0);
  core_raftBegin(core, 0, now_us, random_bits);
  raft->is_running = true;
  return 0;
}

/** Stops the node if it fails. The core holds back votes and acknowledgements until this has succeeded. */
static bool save(tardi_raft_t* raft) {
  w2c_core* core = OF(raft);
  const tardi_raft_options_t* options = &raft->options;
  uint64_t index = core_raftLastApplied(core, 0), last = core_raftLast(core, 0);
  struct header header = {0,
                          options->id,
                          options->state_bytes,
                          core_raftVote(core, 0),
                          core_raftTerm(core, 0),
                          index,
                          core_logTerm(core, 0, index)};
  uint32_t at = entries_at(raft);
  memset(raft->buffer, 0, at);
  memcpy(raft->buffer, &header, sizeof header);
  memcpy((uint8_t*)raft->buffer + sizeof header, options->state, options->state_bytes);
  uint32_t length = at + core_logRun(core, 0, index + 1, last, BUFFER + at, sizeof raft->buffer - at, false);
  header.crc = crc_of_buffer(raft, length);
  memcpy(raft->buffer, &header.crc, sizeof header.crc);
  raft->is_running = options->save(options->context, raft->buffer, length) == 0;
  if (!raft->is_running) return false;
  raft->saved_sequence = core_raftStateSequence(core, 0);
  core_raftHanded(core, 0, last);
  core_raftSaved(core, 0, last, core_logTerm(core, 0, last), raft->saved_sequence);
  return true;
}

static void send_all(tardi_raft_t* raft) {
  w2c_core* core = OF(raft);
  for (uint32_t at; (at = core_outboxFirst(core, 0)) != 0; core_outboxDrop(core, 0)) {
    struct message message;
    memcpy(&message, (uint8_t*)raft + at, sizeof message);
    raft->options.send(raft->options.context, message.to, (uint8_t*)raft + at, message.length);
  }
}

static void send_snapshot(tardi_raft_t* raft) {
  w2c_core* core = OF(raft);
  uint32_t to = core_snapshotDue(core, 0), bytes = raft->options.state_bytes;
  if (to == 0) return;
  uint64_t index = core_raftLastApplied(core, 0);
  memcpy(raft->buffer, raft->options.state, bytes);
  core_snapshotSend(core, 0, to, index, core_logTerm(core, 0, index), CONFIGURATION, bytes, BUFFER, bytes);
}

static void apply(tardi_raft_t* raft) {
  w2c_core* core = OF(raft);
  uint64_t index = core_raftLastApplied(core, 0);
  for (uint64_t until = core_raftApplicable(core, 0); index < until;) {
    index += 1;
    if (core_logKind(core, 0, index) == ENTRY_COMMAND)
      raft->options.apply(raft->options.state, raft->buffer, core_logPayload(core, 0, index, BUFFER));
    core_raftApplied(core, 0, index);
  }
  /* What was saved last has either these entries or a state that includes them. */
  if (index > KEPT_ENTRIES) core_compact(core, 0, index - KEPT_ENTRIES);
}

static bool needs_saving(tardi_raft_t* raft) {
  return core_raftUnsaved(OF(raft), 0) != 0 || core_raftStateSequence(OF(raft), 0) != raft->saved_sequence;
}

int tardi_raft_poll(tardi_raft_t* raft, uint64_t now_us, uint32_t random_bits) {
  if (!raft->is_running) return TARDI_STOPPED;
  w2c_core* core = OF(raft);
  core_raftTick(core, 0, now_us, random_bits);
  /* A leader's entries leave before it has saved them. A save can win an election, which adds an entry. */
  for (;;) {
    core_raftFlush(core, 0);
    send_snapshot(raft);
    send_all(raft);
    if (!needs_saving(raft)) break;
    if (!save(raft)) return TARDI_STOPPED;
  }
  apply(raft);
  return 0;
}

static int install_snapshot(tardi_raft_t* raft) {
  w2c_core* core = OF(raft);
  struct message message;
  memcpy(&message, raft->buffer, sizeof message);
  const uint8_t* body = (const uint8_t*)raft->buffer + sizeof message;
  uint32_t head = configuration_bytes(raft), bytes = raft->options.state_bytes;
  /* The leader runs with other members or another state. */
  if (message.length != sizeof message + head + bytes || message.commit != bytes ||
      memcmp(body, raft->configuration, head) != 0) {
    core_snapshotRefused(core, 0);
    return TARDI_BAD_MESSAGE;
  }
  if (core_snapshotInstalled(core, 0, message.index, message.log_term, CONFIGURATION, head) != 0) return 0;
  memcpy(raft->options.state, body + head, bytes);
  return save(raft) ? 0 : TARDI_STOPPED;
}

int tardi_raft_receive(tardi_raft_t* raft, const void* message, uint32_t length, uint64_t now_us) {
  if (!raft->is_running) return TARDI_STOPPED;
  if (length > TARDI_RAFT_MESSAGE_BYTES_MAX) return TARDI_BAD_MESSAGE;
  memcpy(raft->buffer, message, length);
  core_raftNow(OF(raft), 0, now_us);
  int status = core_stepMessage(OF(raft), 0, BUFFER, length);
  return status == CHUNK_TAKEN ? install_snapshot(raft) : status;
}

int tardi_raft_propose(tardi_raft_t* raft, const void* command, uint32_t length) {
  if (!raft->is_running) return TARDI_STOPPED;
  if (length > TARDI_RAFT_COMMAND_BYTES_MAX) return TARDI_ARGUMENT;
  memcpy(raft->buffer, command, length);
  int status = core_propose(OF(raft), 0, BUFFER, length);
  return status < 0 ? status : 0;
}

uint32_t tardi_raft_leader(const tardi_raft_t* raft) {
  return raft->is_running ? core_raftLeader(OF(raft), 0) : 0;
}

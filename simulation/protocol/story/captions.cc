#include "simulation/protocol/story/captions.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "paxos/codec.h"
#include "paxos/paxos.pb.h"
#include "runtime/relay/envelope.h"
#include "runtime/simulated/universe.h"
#include "storage/key_encoding.h"
#include "txn/service.pb.h"
#include "txn/shard/commands.h"

namespace simulation {
namespace {

using absl::StrCat;

constexpr int kItemsNamed = 3;       // The rest of a list is only counted.
constexpr size_t kQuotedBytes = 20;  // Longer keys and values are cut.
constexpr size_t kReasonBytes = 240;

std::string Excerpt(absl::string_view bytes, size_t most = kQuotedBytes) {
  std::string text(bytes.substr(0, most));
  std::ranges::replace_if(text, [](unsigned char c) { return !absl::ascii_isprint(c); }, '?');
  return StrCat(text, bytes.size() > most ? "..." : "");
}

template <typename Name>
std::string FirstItems(size_t count, Name name) {
  std::vector<std::string> names;
  for (int i = 0; i < kItemsNamed && std::cmp_less(i, count); ++i) names.push_back(name(i));
  names.erase(std::unique(names.begin(), names.end()), names.end());
  if (count > kItemsNamed) names.push_back(StrCat(count - kItemsNamed, " more"));
  return absl::StrJoin(names, ", ");
}

// A story has no catalog, so it names a SQL row by its first column, if that is an integer.
std::string KeyCaption(absl::string_view key) {
  if (key.empty()) return "the first key";
  if (std::ranges::all_of(key, absl::ascii_isprint)) return Excerpt(key);
  // A SQL key begins with four bytes for its table, and one for its index (docs/formats.md).
  constexpr absl::string_view kFirstTable("\0\0\0\1", 4);
  constexpr size_t kPrefix = kFirstTable.size() + 1;
  if (key < kFirstTable) return "a system row";
  if (key.size() <= kPrefix) return "the first row";
  const auto id = storage::KeyReader(key.substr(kPrefix)).ReadInt64({});
  const char* const noun = key[kPrefix - 1] == 1 ? "row " : "index entry ";
  return id.ok() && id->has_value() ? StrCat(noun, **id) : "a row";
}

struct CommandCaption {
  static std::string Keys(const std::vector<txn::Write>& writes) {
    return FirstItems(writes.size(), [&](int i) { return KeyCaption(writes[i].key); });
  }
  static std::string Ending(const txn::Outcome& outcome) {
    return outcome.committed ? StrCat("committed at ", CaptionOf(*outcome.committed)) : "aborted";
  }

  std::string operator()(const txn::Commit& one) const { return "commit " + Keys(one.writes); }
  std::string operator()(const txn::Prepare& one) const { return "prepare " + Keys(one.writes); }
  std::string operator()(const txn::Decide& one) const { return Ending(one.outcome); }
  std::string operator()(const txn::Resolve& one) const { return Ending(one.outcome); }
  std::string operator()(const txn::OutcomeBatch& batch) const {
    const size_t count = batch.decides.size() + batch.resolves.size();
    if (count != 1) return StrCat(count, " outcomes");
    return Ending(batch.decides.empty() ? batch.resolves[0].outcome : batch.decides[0].outcome);
  }
  std::string operator()(const txn::Abort&) const { return "aborted"; }
  std::string operator()(const txn::Forget&) const { return "outcome delivered"; }
  std::string operator()(const txn::Split& one) const { return "split at " + KeyCaption(one.at); }
  std::string operator()(const txn::Offer&) const { return "offer keys"; }
  std::string operator()(const txn::Merge&) const { return "merge"; }
  std::string operator()(const txn::Stage& one) const { return StrCat("stage part ", one.number); }
  std::string operator()(const txn::Divide&) const { return "change the ranges"; }
  std::string operator()(const txn::DeleteRange&) const { return "delete a range"; }
  std::string operator()(const txn::Unstage&) const { return "unstage a part"; }
  std::string operator()(const auto&) const { return "upkeep"; }
};

// --- Paxos ---

StoryEvent PaxosEvent(const char* label, std::string detail, const char* meaning) {
  StoryEvent event;
  event.kind = StoryEvent::Kind::kPaxos;
  event.label = label;
  event.detail = std::move(detail);
  event.meaning = meaning;
  return event;
}

StoryEvent RenewalEvent(bool asks, std::string detail) {
  StoryEvent event =
      asks ? PaxosEvent("Renew", std::move(detail),
                        "The leader asks for its lease votes again, well before they end.")
           : PaxosEvent("Renewed", std::move(detail), "The voter answers a request for renewal.");
  event.routine = true;
  return event;
}

struct BodyCaption {
  static std::string In(paxos::Ballot ballot) { return "ballot " + CaptionOf(ballot); }
  static std::string Vote(const std::optional<runtime::Timestamp>& end) {
    return end ? "; vote until " + CaptionOf(*end) : "; no vote";
  }

  StoryEvent operator()(const paxos::Canvass& body) const {
    return PaxosEvent("Canvass", In(body.ballot),
                      "\"Would you vote for me?\" The question changes nothing, so a replica that "
                      "was cut off cannot disturb a healthy leader.");
  }
  StoryEvent operator()(const paxos::Canvassed& body) const {
    return PaxosEvent("Canvassed", In(body.ballot),
                      "\"I would.\" This replica's lease vote is free, and it knows no chosen "
                      "value that the candidate lacks.");
  }
  StoryEvent operator()(const paxos::Prepare& body) const {
    return PaxosEvent("Prepare",
                      StrCat(In(body.ballot), "; slots from ", body.chosen_through.value() + 1),
                      "Phase 1a. \"Promise to accept nothing below my ballot, tell me what you "
                      "have accepted, and give me your lease vote.\"");
  }
  StoryEvent operator()(const paxos::Promise& body) const {
    const std::string values = FirstItems(body.accepted.size(), [&](int i) {
      const paxos::AcceptedEntry& one = body.accepted[i];
      return StrCat("slot ", one.slot.value(), ": ", CaptionOf(one.entry), " of ", In(one.ballot));
    });
    const bool ceiling = body.ceiling != runtime::Timestamp::Min();
    return PaxosEvent(
        "Promise",
        StrCat(In(body.ballot), "; reports ", values.empty() ? "nothing" : values,
               Vote(body.vote_expiry), ceiling ? "; ceiling " + CaptionOf(body.ceiling) : ""),
        values.empty()
            ? "Phase 1b. \"I promise, and I have accepted nothing in those slots.\" The promise is "
              "on disk, so it survives a crash."
            : "Phase 1b. \"I promise, and here is what I have accepted.\" It may be chosen "
              "already, so the candidate must propose it again.");
  }
  StoryEvent operator()(const paxos::Accept& body) const {
    if (body.entries.empty() && body.vote)
      return RenewalEvent(true, In(body.ballot) + Vote(body.vote->expiry));
    if (body.entries.empty()) {
      return PaxosEvent("Chosen",
                        StrCat(In(body.ballot), "; through slot ", body.chosen_through.value()),
                        "\"These slots are chosen: apply them.\" Only the leader has counted the "
                        "answers. It sends the news as an Accept without a value.");
    }
    const std::string values = FirstItems(body.entries.size(), [&](int i) {
      return StrCat("slot ", body.first.value() + i, ": ", CaptionOf(body.entries[i]));
    });
    return PaxosEvent("Accept", StrCat(In(body.ballot), "; ", values),
                      "Phase 2a. \"Put this into your log, unless you have promised a higher "
                      "ballot.\"");
  }
  StoryEvent operator()(const paxos::Accepted& body) const {
    if (body.count == 0) return RenewalEvent(false, In(body.ballot) + Vote(body.vote_expiry));
    const uint64_t first = body.first.value();
    return PaxosEvent("Accepted",
                      StrCat(In(body.ballot), "; slot ", first,
                             body.count > 1 ? StrCat(" to ", first + body.count - 1) : ""),
                      "Phase 2b. \"It is on my disk.\" A value is chosen once a majority has it. "
                      "The leader counts itself too.");
  }
  StoryEvent operator()(const paxos::Refuse& body) const {
    static constexpr std::pair<const char*, const char*> kReasons[] = {
        {"too low", "\"I have promised a higher ballot.\""},
        {"vote is taken", "\"Another replica holds my lease vote, and it has not ended.\""},
        {"behind", "\"You lack values that are chosen. Fetch them first.\""},
        {"bad clock", "\"I do not trust my clock, so I cannot time a lease vote.\""}};
    const auto [reason, meaning] = kReasons[static_cast<size_t>(body.reason)];
    return PaxosEvent(
        "Refuse", StrCat(In(body.ballot), ": ", reason, "; promised ", CaptionOf(body.promised)),
        meaning);
  }
  StoryEvent operator()(const paxos::Release& body) const {
    return PaxosEvent("Release", "the votes of " + In(body.released.ballot),
                      "\"Your lease vote is free again.\" The next candidate need not wait.");
  }
  StoryEvent operator()(const paxos::Removed& body) const {
    return PaxosEvent("Removed", StrCat("in slot ", body.configuration_slot.value()),
                      "\"You are no longer a member of this group.\"");
  }
};

// --- Calls ---

using WordTable = std::initializer_list<std::pair<absl::string_view, const char*>>;

const char* FindWords(WordTable table, absl::string_view name) {
  const auto* const found = std::ranges::find(table, name, &WordTable::value_type::first);
  return found == table.end() ? nullptr : found->second;
}

// Returns null for the calls of background work.
const char* MeaningOfCall(absl::string_view name) {
  return FindWords(
      {{"Access", "A transaction asks the shard's leader for locks, and reads under them."},
       {"Read", "A snapshot read takes no locks. It waits for the replica's safe time."},
       {"Prepare", "Phase 1 of two-phase commit: the participant logs its writes, and votes."},
       {"Commit", "The gateway asks the coordinating shard to commit."},
       {"Report", "A participant gives the coordinator its vote, or asks for the outcome."},
       {"Vote", "The coordinator asks for a missing vote. An unprepared participant aborts."},
       {"Resolve", "Phase 2 of two-phase commit: the coordinator tells the outcome."},
       {"Conclude", "The gateway asks for an outcome that it has not heard."},
       {"Forward", "A node has a statement run in the region that leads its rows."},
       {"Release", "The gateway gives locks back. A shard that has prepared keeps them."},
       {"Reclaim", "A transaction confirms its locks after they have moved or were lost."},
       {"Probe", "A leader follows the waits of a transaction, to find a cycle."},
       {"Stage", "A large transaction logs a part of its writes."},
       {"DeleteRange", "A shard is asked to delete all its rows in a range of keys."},
       {"Offer", "A shard is asked to give its keys to its neighbour."},
       {"FetchChosen", "A replica that lags asks for the chosen values that it lacks."},
       {"FetchSnapshot", "A replica asks for the group's state, because the log is too short."},
       {"StoreState", "A new witness asks a voter to make its state durable."},
       {"Join", "A node asks to become a member."},
       {"Announce", "A schema change tells a node to stop trusting its cached catalog."},
       {"Settle", "A schema change tells a node its outcome."},
       {"Recall", "A node asks another to stop using its block of a sequence."},
       {"Change", "The shard master gives an order to a shard's leader."},
       {"Level", "A finalize asks a member for its promise."},
       {"Run", "A backup or a restore gives a node one step of its work."},
       {"MoveToLoop", "A node is asked to move a replica to another of its loops."},
       {"Ask", "A client reads or writes a register."}},
      name);
}

// Returns the words before a field's value, or null if stories omit the field.
const char* WordsOfField(absl::string_view name) {
  return FindWords({{"locks", "lock "},
                    {"get", "read "},
                    {"scan", "scan from "},
                    {"writes", "write "},
                    {"at", "at "},
                    {"at_least", "at or after "},
                    {"timestamp", "timestamp "},
                    {"committed", "committed at "},
                    {"guarded_until", "guarded until "},
                    {"promised", "promised until "},
                    {"safe_time", "safe time "},
                    {"refusal", "refused: "},
                    {"refused", "votes no: "},
                    {"ballot", "ballot "},
                    {"report", ""},
                    {"outcome", ""},
                    {"outcomes", ""}},
                   name);
}

std::string FieldsCaption(const google::protobuf::Message& message);

std::string PartCaption(const google::protobuf::Message& part) {
  namespace proto = ::isochron::txn;
  if (const auto* lock = dynamic_cast<const proto::Lock*>(&part)) {
    const proto::KeyRange& range = lock->range();
    // The lock of a SQL row may also cover the keys that begin with the row's.
    std::string next = range.start();
    if (!next.empty()) ++next.back();
    const bool point = range.end() == storage::KeyAfter(range.start()) ||
                       (range.end() == next && absl::ascii_isdigit(KeyCaption(next).back()));
    return StrCat(point ? "" : "from ", KeyCaption(range.start()), " (",
                  absl::AsciiStrToLower(proto::LockMode_Name(lock->mode())), ")");
  }
  if (const auto* scan = dynamic_cast<const proto::Scan*>(&part))
    return KeyCaption(scan->range().start());
  if (const auto* write = dynamic_cast<const proto::Write*>(&part)) return KeyCaption(write->key());
  if (const auto* no = dynamic_cast<const proto::Refusal*>(&part))
    return Excerpt(no->why(), kReasonBytes);
  if (const auto* ballot = dynamic_cast<const proto::Ballot*>(&part))
    return StrCat(ballot->round(), ".", ballot->replica());
  const auto* const outcome = dynamic_cast<const proto::Outcome*>(&part);
  return outcome != nullptr && !outcome->has_committed() ? "aborted" : FieldsCaption(part);
}

// Returns "" for a value that says nothing.
std::string ValueCaption(const google::protobuf::Message& message,
                         const google::protobuf::FieldDescriptor* field) {
  using Field = google::protobuf::FieldDescriptor;
  const google::protobuf::Reflection& read = *message.GetReflection();
  if (field->is_repeated()) {
    return FirstItems(read.FieldSize(message, field), [&](int i) {
      if (field->type() == Field::TYPE_MESSAGE)
        return PartCaption(read.GetRepeatedMessage(message, field, i));
      const bool is_key = field->type() == Field::TYPE_BYTES;
      return is_key ? KeyCaption(read.GetRepeatedString(message, field, i)) : "";
    });
  }
  if (field->type() == Field::TYPE_MESSAGE) return PartCaption(read.GetMessage(message, field));
  if (field->type() == Field::TYPE_BYTES) return Excerpt(read.GetString(message, field));
  if (field->type() != Field::TYPE_SFIXED64) return "";
  const runtime::Timestamp time(read.GetInt64(message, field));
  return time == runtime::Timestamp::Max() || SecondsOf(time) <= 0 ? "" : CaptionOf(time);
}

std::string FieldsCaption(const google::protobuf::Message& message) {
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  std::vector<std::string> parts;
  for (const google::protobuf::FieldDescriptor* field : fields) {
    const char* const words = WordsOfField(field->name());
    const std::string value = words == nullptr ? "" : ValueCaption(message, field);
    if (!value.empty()) parts.push_back(words + value);
  }
  return absl::StrJoin(parts, "; ");
}

// Fills in the shard and the detail, if `type` names a protobuf message.
void CaptionPayload(const std::string& type, absl::string_view bytes, StoryEvent* event) {
  namespace protobuf = google::protobuf;
  const auto* const known = protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(type);
  if (known == nullptr) return;
  const std::unique_ptr<protobuf::Message> message(
      protobuf::MessageFactory::generated_factory()->GetPrototype(known)->New());
  if (!message->ParseFromString(std::string(bytes))) return;
  event->detail = FieldsCaption(*message);
  const protobuf::FieldDescriptor* const group = known->FindFieldByName("group");
  if (group != nullptr && !group->is_repeated() &&
      group->type() == protobuf::FieldDescriptor::TYPE_UINT64) {
    event->shard = message->GetReflection()->GetUInt64(*message, group);
  }
}

}  // namespace

double SecondsOf(runtime::Timestamp timestamp) {
  static const runtime::Timestamp epoch = simulated::UniverseOptions().epoch;
  if (timestamp == runtime::Timestamp::Min()) return 0;
  return std::chrono::duration<double>(timestamp - epoch).count();
}

std::string CaptionOf(runtime::Timestamp timestamp) {
  return absl::StrFormat("%.4f", SecondsOf(timestamp));
}

std::string CaptionOf(truetime::Interval interval) {
  return StrCat("[", CaptionOf(interval.earliest), ", ", CaptionOf(interval.latest), "]");
}

std::string CaptionOf(paxos::Ballot ballot) {
  return ballot.round == 0 ? "nothing" : StrCat(ballot.round, ".", ballot.replica.value());
}

std::string CaptionOf(const paxos::Entry& entry) {
  if (entry.kind == paxos::EntryKind::kNoOp) return "no-op";
  if (entry.kind == paxos::EntryKind::kConfiguration) {
    return StrCat(entry.configuration->members().size(), " members, ",
                  entry.configuration->voters(), " vote");
  }
  const absl::StatusOr<txn::ShardCommand> command = txn::DecodeCommand(*entry.command);
  return command.ok() ? std::visit(CommandCaption(), *command) : Excerpt(*entry.command);
}

std::string LaneOf(runtime::NodeId node) {
  return node == runtime::NodeId() ? "clients" : StrCat("node ", node.value());
}

std::vector<StoryEvent> CaptionPaxosBatch(absl::string_view bytes) {
  std::vector<StoryEvent> events;
  paxos::wire::MessageBatch batch;
  if (!batch.ParseFromString(std::string(bytes))) return events;
  for (paxos::wire::GroupMessage& encoded : *batch.mutable_messages()) {
    const absl::StatusOr<paxos::Message> message = paxos::DecodeMessage(&encoded);
    if (!message.ok()) continue;
    events.push_back(std::visit(BodyCaption(), message->body));
    events.back().shard = encoded.group();
  }
  if (batch.has_renewals()) {
    const runtime::Timestamp end(batch.renewals().vote().expiry());
    events.push_back(RenewalEvent(true, "votes until " + CaptionOf(end)));
  }
  if (batch.has_renewed()) events.push_back(RenewalEvent(false, ""));
  if (batch.has_support_request()) events.push_back(RenewalEvent(true, "the node's support"));
  if (batch.has_support_reply()) events.push_back(RenewalEvent(false, "the node's support"));
  return events;
}

StoryEvent CaptionCall(const simulated::Traffic& traffic, absl::string_view method) {
  const bool asks = traffic.kind == simulated::Traffic::Kind::kRequest;
  absl::string_view name = method.substr(method.rfind('/') + 1);
  // A suffix names the host (paxos/routing.h).
  name = name.substr(0, std::ranges::find_if_not(name, absl::ascii_isalpha) - name.begin());
  if (asks && name == "Forward") {  // NET-RELAY.
    if (const auto envelope = runtime::Envelope::Decode(traffic.bytes); envelope.ok()) {
      simulated::Traffic inner = traffic;
      inner.bytes = envelope->payload;
      StoryEvent event = CaptionCall(inner, envelope->method);
      absl::StrAppend(&event.detail, "; relayed to ", LaneOf(envelope->target));
      return event;
    }
  }
  const char* const meaning =
      absl::StrContains(method, "Member/Probe") ? nullptr : MeaningOfCall(name);
  StoryEvent event;
  event.label = std::string(name);
  event.routine = meaning == nullptr;
  if (asks && meaning != nullptr) event.meaning = meaning;
  if (traffic.kind == simulated::Traffic::Kind::kError) {
    event.detail = Excerpt(traffic.bytes, kReasonBytes);
  } else {
    // The method "/isochron.txn.Shard/Read" takes an isochron.txn.ReadRequest.
    CaptionPayload(StrCat(method.substr(1, method.rfind('.')), name, asks ? "Request" : "Reply"),
                   traffic.bytes, &event);
  }
  return event;
}

}  // namespace simulation

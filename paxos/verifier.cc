#include "paxos/verifier.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "paxos/calls.h"
#include "paxos/codec.h"
#include "paxos/copy_pace.h"
#include "paxos/group_home.h"
#include "paxos/instruments.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "storage/repair/verify.h"
#include "storage/store/database.h"

namespace paxos {
namespace {

using runtime::Task;

// The pause after a file, as a multiple of the time that it took.
constexpr int kVerifyRest = 20;
// The pause after an error, and the number of attempts after which a pass starts over.
constexpr Duration kVerifyRetryPause = std::chrono::seconds(5);
constexpr int kVerifyAttempts = 12;
// A call ends with the file during which this time has passed.
constexpr Duration kVerifyCallLength = std::chrono::milliseconds(500);
constexpr Duration kVerifyCallTimeout = std::chrono::seconds(30);

absl::StatusOr<std::shared_ptr<storage::Database>> DatabaseToVerify(GroupHome* home) {
  if (home->store() == nullptr) return absl::UnavailableError("the store is being replaced");
  ASSIGN_OR_RETURN(std::shared_ptr<storage::Database> database, home->store()->database());
  if (!database->is_mended()) return absl::UnavailableError("verifying files needs level 4");
  return database;
}

}  // namespace

Verifier::Verifier(GroupHome* home, std::function<bool()> has_lone)
    : home_(*home), has_lone_(std::move(has_lone)), verified_at_(runtime::Now()) {}

Duration Verifier::unverified_for() const { return runtime::Now() - verified_at_; }

Task<absl::StatusOr<std::vector<storage::FilePart>>> Verifier::List(storage::KeyRange rows) {
  CO_ASSIGN_OR_RETURN(std::shared_ptr<storage::Database> database, DatabaseToVerify(&home_));
  auto list = [database = std::move(database), rows = std::move(rows)]() mutable {
    // The last owner of a database blocks, so it is released here.
    return storage::ListFileParts(std::exchange(database, nullptr).get(), rows);
  };
  co_return co_await runtime::RunBlocking(&home_.world().blocking(), std::move(list),
                                          runtime::Blocks::kLong);
}

Task<absl::StatusOr<storage::Verified>> Verifier::Verify(storage::FilePart part) {
  CO_ASSIGN_OR_RETURN(std::shared_ptr<storage::Database> database, DatabaseToVerify(&home_));
  auto verify = [database = std::move(database), part = std::move(part)]() mutable {
    const std::shared_ptr<storage::Database> open = std::exchange(database, nullptr);
    absl::StatusOr<storage::Verified> verified = storage::VerifyFilePart(open.get(), part);
    if (verified.ok()) open->Judge(verified->fault).IgnoreError();
    return verified;
  };
  CO_ASSIGN_OR_RETURN(storage::Verified verified,
                      co_await runtime::RunBlocking(&home_.world().blocking(), std::move(verify),
                                                    runtime::Blocks::kLong));
  home_.instruments().verified_bytes.Add(static_cast<double>(verified.bytes));
  if (!verified.fault.ok()) home_.world().experiments().Probe("paxos.verifier_found_damage");
  co_return verified;
}

Task<absl::StatusOr<storage::Verified>> Verifier::ReportOn(storage::FilePart table) {
  CO_ASSIGN_OR_RETURN(std::shared_ptr<storage::Database> database, DatabaseToVerify(&home_));
  auto verify = [files = &home_.world().files(), database = std::move(database),
                 table = std::move(table)]() mutable {
    return storage::VerifyTablePart(files, std::exchange(database, nullptr).get(), table);
  };
  CO_ASSIGN_OR_RETURN(storage::Verified verified,
                      co_await runtime::RunBlocking(&home_.world().blocking(), std::move(verify),
                                                    runtime::Blocks::kLong));
  home_.instruments().verified_bytes.Add(static_cast<double>(verified.bytes));
  if (verified.fault.ok()) co_return verified;
  home_.instruments().damaged_files.Add();
  home_.world().log().Write(
      runtime::Severity::kError, "paxos.table_damaged",
      {{"what", verified.fault.message()},
       {"remedy", "make room for a copy of the store, then isochron repair"}});
  co_return verified;
}

Task<void> Verifier::Run() {
  const HostOptions& options = home_.options();
  MonotonicTime next = runtime::Now() + options.verify_after;
  while ((co_await runtime::SleepUntil(next)).ok()) {
    const MonotonicTime begin = runtime::Now();
    if ((co_await RunPass()).ok()) {
      verified_at_ = begin;
      next = begin + options.verify_period;
    } else {
      next = runtime::Now() + options.verify_after;
    }
  }
}

Task<absl::Status> Verifier::RunPass() {
  CO_ASSIGN_OR_RETURN(std::vector<storage::FilePart> parts, co_await List({}));
  if (parts.empty()) co_return absl::OkStatus();
  const auto first = static_cast<ptrdiff_t>(home_.world().random().Next() % parts.size());
  std::ranges::rotate(parts, parts.begin() + first);
  const storage::Store* const store = home_.store();
  CopyPace pace(home_.options().verified_bytes_per_second);
  int attempts = 0;
  for (size_t i = 0; i < parts.size();) {
    if (home_.store() != store) co_return absl::UnavailableError("the store was replaced");
    const MonotonicTime begin = runtime::Now();
    auto verify = parts[i].is_table && has_lone_() ? ReportOn(parts[i]) : Verify(parts[i]);
    const absl::StatusOr<storage::Verified> verified = co_await std::move(verify);
    const MonotonicTime now = runtime::Now();
    MonotonicTime next = now + kVerifyRetryPause;
    if (verified.ok()) {
      next = std::max(pace.Took(verified->bytes, now), now + kVerifyRest * (now - begin));
      attempts = 0;
      ++i;
    } else if (++attempts == kVerifyAttempts) {
      co_return verified.status();
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepUntil(next));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<wire::VerifyRowsReply>> Verifier::Serve(wire::VerifyRowsRequest request) {
  const storage::KeyRange rows{request.start(), request.end()};
  CO_ASSIGN_OR_RETURN(const std::vector<storage::FilePart> parts, co_await List(rows));
  const MonotonicTime end = runtime::Now() + kVerifyCallLength;
  wire::VerifyRowsReply reply;
  for (const storage::FilePart& part : parts) {
    if (part.path <= request.after()) continue;
    CO_ASSIGN_OR_RETURN(const storage::Verified verified, co_await Verify(part));
    if (!verified.fault.ok()) reply.add_faults(std::string(verified.fault.message()));
    // A bad table closes the store. Its examination reads all other tables.
    if (!verified.fault.ok() && part.is_table) break;
    if (runtime::Now() < end) continue;
    reply.set_after(part.path);
    break;
  }
  co_return reply;
}

Task<absl::StatusOr<std::vector<std::string>>> VerifyReplica(runtime::Network* network,
                                                             runtime::NodeId node,
                                                             storage::GroupId group,
                                                             storage::KeyRange rows) {
  wire::VerifyRowsRequest request;
  request.set_group(group.value());
  request.set_start(rows.start);
  request.set_end(rows.end);
  std::vector<std::string> faults;
  do {
    CO_ASSIGN_OR_RETURN(
        const wire::VerifyRowsReply reply,
        co_await CallReplica(network, kVerifyRows, node, request, kVerifyCallTimeout));
    faults.insert(faults.end(), reply.faults().begin(), reply.faults().end());
    request.set_after(reply.after());
  } while (!request.after().empty());
  co_return faults;
}

}  // namespace paxos

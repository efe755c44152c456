#include "sql/services/backup/worker.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/admission/account.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/services/backup/pieces.h"
#include "sql/services/backup/row_translator.h"
#include "sql/services/backup/system_rows.h"
#include "storage/store/scans/version_scan.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

namespace {

// A reading step returns its rest after this time, well before its caller gives up.
constexpr runtime::Duration kReadStepMax = std::chrono::seconds(8);
// A larger page would outlast GatewayOptions::hedge_after, so that other replicas read it too.
constexpr size_t kPageRowsMax = 8192;
constexpr size_t kPagesPerFile = 4;
constexpr size_t kFilesPerMerge = 4;

// The output of a reading step so far.
struct ReadOutput {
  void Add(const RowVersion& version) {
    pb::File& file = *result.mutable_file();
    if (plain.empty()) file.set_first_key(std::string(version.key));
    file.mutable_last_key()->assign(version.key.data(), version.key.size());
    file.set_versions(file.versions() + 1);
    AppendVersion(version, &plain);
  }

  pb::StepResult result;
  std::string plain;
};

// Adds the reader's next page to the output. The output's `rest` then says where the step goes on,
// and is cleared at the end of the range.
Task<absl::Status> TakePage(txn::RangeReader* rows, ReadOutput* output) {
  pb::Read& rest = *output->result.mutable_rest();
  CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows->Next());
  for (const txn::ScannedRow& row : page) {
    AddRow(row.key, row.value, output->result.mutable_read());
    if (rest.kind() == pb::Read::ROWS) output->Add({row.key, Timestamp(rest.at()), row.value});
  }
  if (const std::optional<txn::ScanQuery> next = rows->position()) {
    rest.set_start(next->range.start);
  } else {
    output->result.clear_rest();
  }
  co_return absl::OkStatus();
}

// Adds the next page of versions to the output, and moves the output's `rest` behind it.
Task<absl::Status> TakePage(txn::VersionReader* versions, ReadOutput* output) {
  pb::Read& rest = *output->result.mutable_rest();
  CO_ASSIGN_OR_RETURN(const std::vector<storage::KeyVersion> page, co_await versions->Next());
  for (const storage::KeyVersion& version : page) {
    output->Add({version.key, version.timestamp, version.value});
    if (rest.kind() != pb::Read::CHANGES) continue;
    // BK-CHAIN: each version adds its row to the checksum, and takes out the row that it replaced.
    if (version.value) AddRow(version.key, *version.value, output->result.mutable_read());
    if (version.previous) RemoveRow(version.key, *version.previous, output->result.mutable_read());
  }
  if (const std::optional<storage::VersionQuery> next = versions->position()) {
    rest.set_start(next->ranges.front().start);
    rest.set_resume(next->first_key_through.nanoseconds());
  } else {
    output->result.clear_rest();
  }
  co_return absl::OkStatus();
}

std::variant<txn::RangeReader, txn::VersionReader> OpenReader(txn::ReadOnly* snapshot,
                                                              const pb::Read& read,
                                                              size_t page_bytes) {
  const storage::KeyRange range{read.start(), read.end()};
  if (read.kind() == pb::Read::ROWS || read.kind() == pb::Read::CHECKSUM) {
    return txn::RangeReader(snapshot,
                            {.range = range, .rows_max = kPageRowsMax, .bytes_max = page_bytes});
  }
  storage::VersionQuery query{.ranges = {range},
                              .after = Timestamp(read.after()),
                              .with_previous = read.kind() == pb::Read::CHANGES,
                              .rows_max = kPageRowsMax,
                              .bytes_max = page_bytes};
  if (read.has_resume()) query.first_key_through = Timestamp(read.resume());
  return txn::VersionReader(snapshot, std::move(query));
}

// Sums up the merged rows, and returns those to write.
absl::StatusOr<std::vector<StoredRow>> FinishMerge(const pb::Load& load, VersionMerge* merge,
                                                   pb::StepResult* result) {
  CatalogChanges objects;
  for (const std::string& record : load.objects()) {
    ASSIGN_OR_RETURN(const std::shared_ptr<Object> object, DecodeObject(record));
    objects[object->id] = object;
  }
  const RowTranslator translator(ObjectSet().With(objects), Renumbering(load.ids()));
  std::vector<StoredRow> rows = merge->TakeRows();
  for (StoredRow& row : rows) {
    AddRow(row.key, row.value, result->mutable_read());
    ASSIGN_OR_RETURN(const bool needed, translator.Translate(&row));
    if (needed) {
      AddRow(row.key, row.value, result->mutable_written());
    } else {
      row.key.clear();
    }
  }
  std::erase_if(rows, [](const StoredRow& row) { return row.key.empty(); });
  return rows;
}

// This work needs the loop and makes no interrupt checks, so it charges its account itself. The
// account rests after its next work on a helper, because this transaction holds the fence.
Task<absl::Status> PutRows(runtime::World* world, const std::vector<StoredRow>* rows,
                           txn::Transaction* transaction) {
  constexpr size_t kRowsPerTurn = 1000;
  runtime::Throttle& throttle = runtime::ThrottleOf(&world->blocking());
  runtime::Account* const account = runtime::CurrentAccount();
  runtime::Duration began = throttle.ThreadTime();
  size_t count = 0;
  for (const StoredRow& row : *rows) {
    CO_RETURN_IF_ERROR(transaction->Put(row.key, row.value));
    if (++count % kRowsPerTurn != 0) continue;
    if (account != nullptr) throttle.Charge(account, throttle.ThreadTime() - began, runtime::Now());
    CO_RETURN_IF_ERROR(co_await runtime::Yield());
    began = throttle.ThreadTime();
  }
  co_return absl::OkStatus();
}

Task<absl::Status> PutBehindFence(runtime::World* world, uint64_t job,
                                  const std::vector<StoredRow>* rows,
                                  txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await PassFence(transaction, job));
  co_return co_await PutRows(world, rows, transaction);
}

}  // namespace

Worker::Worker(runtime::World* world, txn::Gateway* gateway, const BackupOptions* options)
    : world_(*world), gateway_(*gateway), options_(*options) {}

Task<absl::StatusOr<pb::StepResult>> Worker::Run(pb::Step step) {
  CO_ASSIGN_OR_RETURN(const paxos::Permits::Permit permit, co_await permits_.Take());
  CO_ASSIGN_OR_RETURN(Archive archive, Archive::Open(&world_, options_.open_store, step.place()));
  runtime::Account job(runtime::Priority::kJob);
  const LoadTarget target{&world_, &gateway_, options_.file_bytes};
  co_return co_await runtime::OnAccount(
      step.gently() ? &job : nullptr,
      step.has_read() ? Read(&step, &archive) : LoadPiece(&step.load(), &archive, target));
}

runtime::Network::Registration Worker::Serve() {
  return runtime::Serve<pb::Step, pb::StepResult>(
      &world_.network(), kRunStep, &runtime::Executor::Current(),
      [this](runtime::NodeId, pb::Step step) {
        return runtime::RunOn(loop_, Run(std::move(step)));
      });
}

Task<absl::Status> Worker::Close() {
  std::vector<paxos::Permits::Permit> all;
  while (all.size() < kStepsPerNode) {
    CO_ASSIGN_OR_RETURN(paxos::Permits::Permit permit, co_await permits_.Take());
    all.push_back(std::move(permit));
  }
  co_return co_await runtime::Yield();
}

Task<absl::StatusOr<pb::StepResult>> Worker::Read(const pb::Step* step, Archive* archive) {
  const auto reads = gateway_.BeginReadOnly(txn::ReadBound::At(Timestamp(step->read().at())));
  const runtime::MonotonicTime end = runtime::Now() + kReadStepMax;
  ReadOutput output;
  *output.result.mutable_rest() = step->read();
  auto reader = OpenReader(reads.get(), step->read(), options_.file_bytes / kPagesPerFile);
  const auto take_page = [&output](auto& one) { return TakePage(&one, &output); };
  do {
    CO_RETURN_IF_ERROR(co_await std::visit(take_page, reader));
  } while (output.result.has_rest() && output.plain.size() < options_.file_bytes &&
           runtime::Now() < end);
  if (output.plain.empty()) co_return output.result;
  // A node that lacks this file has another directory under the same path, and must not write.
  CO_RETURN_IF_ERROR((co_await archive->ReadManifest(step->folder() + kUnfinishedFile)).status());
  output.result.mutable_file()->set_folder(step->folder());
  CO_RETURN_IF_ERROR(
      co_await archive->WriteData(std::move(output.plain), output.result.mutable_file()));
  co_return output.result;
}

Task<absl::StatusOr<pb::StepResult>> LoadPiece(const pb::Load* load, Archive* archive,
                                               LoadTarget target) {
  const auto off_loop = [&target](auto work) {
    return runtime::RunBlocking(&target.world->blocking(), work, runtime::Blocks::kForClient);
  };
  pb::StepResult result;
  for (storage::KeyRange rest{load->start(), load->end()}; !rest.empty();) {
    VersionMerge merge(rest, Timestamp(load->at()), kFilesPerMerge * target.file_bytes);
    const auto add = [&merge](const RowVersion& version) { merge.Add(version); };
    for (const pb::File& file : load->files()) {
      CO_ASSIGN_OR_RETURN(const std::string plain, co_await archive->ReadData(&file));
      CO_RETURN_IF_ERROR(co_await off_loop([&] { return ForEachVersion(plain, add); }));
    }
    rest.start = merge.range().end;
    const auto finish = [&] { return FinishMerge(*load, &merge, &result); };
    CO_ASSIGN_OR_RETURN(const std::vector<StoredRow> rows, co_await off_loop(finish));
    if (target.transaction != nullptr) {
      CO_RETURN_IF_ERROR(co_await PutRows(target.world, &rows, target.transaction));
    } else if (!rows.empty()) {
      const txn::Gateway::Body put =
          std::bind_front(PutBehindFence, target.world, load->job(), &rows);
      CO_RETURN_IF_ERROR((co_await target.gateway->Run(put)).status());
    }
  }
  co_return result;
}

}  // namespace sql::backup

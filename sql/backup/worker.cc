#include "sql/backup/worker.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/blocking.h"
#include "runtime/run_on.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/backup/pieces.h"
#include "sql/backup/row_translator.h"
#include "sql/backup/system_rows.h"
#include "sql/catalog/catalog_records.h"
#include "storage/store/version_scan.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

namespace {

// A reading step returns its rest after this time, well before its caller gives up.
constexpr runtime::Duration kReadStepMax = std::chrono::seconds(8);
// The share of the node's cores that a gentle step takes.
constexpr double kBusyShare = 0.03;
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

// These two read the next page of the output's `rest`, and advance or clear it.
Task<absl::Status> ReadRowPage(txn::ReadOnly* reads, size_t bytes, ReadOutput* output) {
  pb::Read& rest = *output->result.mutable_rest();
  const txn::ScanQuery query{
      .range = {rest.start(), rest.end()}, .rows_max = kPageRowsMax, .bytes_max = bytes};
  CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await reads->Scan(query));
  for (const txn::ScannedRow& row : page.rows) {
    AddRow(row.key, row.value, output->result.mutable_read());
    if (rest.kind() == pb::Read::ROWS) output->Add({row.key, Timestamp(rest.at()), row.value});
  }
  if (page.rest) {
    rest.set_start(page.rest->start);
  } else {
    output->result.clear_rest();
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ReadVersionPage(txn::ReadOnly* reads, size_t bytes, ReadOutput* output) {
  pb::Read& rest = *output->result.mutable_rest();
  storage::VersionQuery query{.ranges = {{rest.start(), rest.end()}},
                              .after = Timestamp(rest.after()),
                              .rows_max = kPageRowsMax,
                              .bytes_max = bytes};
  if (rest.has_resume()) query.first_key_through = Timestamp(rest.resume());
  CO_ASSIGN_OR_RETURN(const storage::VersionPage page, co_await reads->ScanVersions(query));
  for (const storage::KeyVersion& version : page.versions)
    output->Add({version.key, version.timestamp, version.value});
  if (page.rest) {
    rest.set_start(page.rest->ranges.front().start);
    rest.set_resume(page.rest->first_key_through.nanoseconds());
  } else {
    output->result.clear_rest();
  }
  co_return absl::OkStatus();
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

Task<absl::Status> PutRows(const std::vector<StoredRow>* rows, txn::Transaction* transaction) {
  constexpr size_t kRowsPerTurn = 1000;
  size_t count = 0;
  for (const StoredRow& row : *rows) {
    CO_RETURN_IF_ERROR(transaction->Put(row.key, row.value));
    if (++count % kRowsPerTurn == 0) CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> PutBehindFence(uint64_t job, const std::vector<StoredRow>* rows,
                                  txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await PassFence(transaction, job));
  co_return co_await PutRows(rows, transaction);
}

}  // namespace

Worker::Worker(runtime::World* world, txn::Gateway* gateway, const BackupOptions* options)
    : world_(*world), gateway_(*gateway), options_(*options) {}

Task<absl::StatusOr<pb::StepResult>> Worker::Run(pb::Step step) {
  CO_ASSIGN_OR_RETURN(const paxos::Permits::Permit permit, co_await permits_.Take());
  CO_ASSIGN_OR_RETURN(Archive archive, Archive::Open(&world_, options_.open_store, step.place()));
  if (step.has_read()) co_return co_await Read(&step, &archive);
  co_return co_await LoadPiece(&step.load(), &archive, {&world_, &gateway_, options_.file_bytes});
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

Task<absl::Status> Worker::Rest(const pb::Step* step, runtime::MonotonicTime began) const {
  if (!step->gently()) co_return absl::OkStatus();
  const auto rest = std::chrono::duration_cast<runtime::Duration>(
      (runtime::Now() - began) * (1 / std::min(1.0, kBusyShare * options_.cores) - 1));
  co_return co_await runtime::SleepFor(std::min(rest, kReadStepMax));
}

Task<absl::StatusOr<pb::StepResult>> Worker::Read(const pb::Step* step, Archive* archive) {
  const auto read_page = step->read().kind() == pb::Read::VERSIONS ? ReadVersionPage : ReadRowPage;
  const auto reads = gateway_.BeginReadOnly(txn::ReadBound::At(Timestamp(step->read().at())));
  const runtime::MonotonicTime end = runtime::Now() + kReadStepMax;
  ReadOutput output;
  *output.result.mutable_rest() = step->read();
  do {
    const runtime::MonotonicTime began = runtime::Now();
    CO_RETURN_IF_ERROR(
        co_await read_page(reads.get(), options_.file_bytes / kPagesPerFile, &output));
    CO_RETURN_IF_ERROR(co_await Rest(step, began));
  } while (output.result.has_rest() && output.plain.size() < options_.file_bytes &&
           runtime::Now() < end);
  if (output.plain.empty()) co_return output.result;
  // A node that lacks this file has another directory under the same path, and must not write.
  CO_RETURN_IF_ERROR((co_await archive->ReadManifest(step->folder() + kUnfinishedFile)).status());
  const runtime::MonotonicTime began = runtime::Now();
  output.result.mutable_file()->set_folder(step->folder());
  CO_RETURN_IF_ERROR(
      co_await archive->WriteData(std::move(output.plain), output.result.mutable_file()));
  CO_RETURN_IF_ERROR(co_await Rest(step, began));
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
      CO_RETURN_IF_ERROR(co_await PutRows(&rows, target.transaction));
    } else if (!rows.empty()) {
      const txn::Gateway::Body put = std::bind_front(PutBehindFence, load->job(), &rows);
      CO_RETURN_IF_ERROR((co_await target.gateway->Run(put)).status());
    }
  }
  co_return result;
}

}  // namespace sql::backup

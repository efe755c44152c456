// StoreRig: a simulated machine with a store on it, driven from outside, call by call.
#ifndef TESTS_STORAGE_STORE_RIG_H_
#define TESTS_STORAGE_STORE_RIG_H_

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/check.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/simulated/node_world.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "storage/store/store.h"

namespace storage {

class StoreRig {
 public:
  static constexpr GroupId kGroup{7};

  // Uses small buffers, so that tests cause flushes and compactions.
  explicit StoreRig(uint64_t seed, simulated::DiskOptions disk = {}) : universe_(seed, {}) {
    options_.write_buffer_bytes = 64 << 10;
    node_ = &universe_.AddNode(runtime::NodeId(1), {.program =
                                                        [this](runtime::World& world) {
                                                          auto program =
                                                              std::make_unique<Program>(world);
                                                          program_ = program.get();
                                                          return program;
                                                        },
                                                    .disk = disk});
    AwaitProgram();
  }

  simulated::Universe& universe() { return universe_; }
  simulated::SimulatedDisk& disk() { return node_->disk(); }
  runtime::World& world() { return *node_; }
  Store& store() { return *program_->store; }
  StoreOptions& options() { return options_; }
  bool is_open() const { return program_ != nullptr && program_->store != nullptr; }

  // Runs `task` on the node's loop, to its end.
  template <typename T>
  T Run(runtime::Task<T> task) {
    std::optional<T> result;
    Spawn(StoreResult(std::move(task), &result));
    CHECK(
        universe_.RunUntil([&] { return result.has_value(); }, runtime::Duration(600'000'000'000)))
        << "it did not end: " << universe_.violation();
    return *std::move(result);
  }

  // Starts `task` on the node's loop. A crash destroys it.
  void Spawn(runtime::Task<void> task) { program_->scope.Spawn(std::move(task)); }
  template <typename T>
  void Begin(runtime::Task<T> task) {
    Spawn(Drop(std::move(task)));
  }

  // Starts opening the store without waiting, so that a test can crash it midway.
  void BeginOpen() { Spawn(OpenInto(node_, options_, &program_->store)); }
  absl::Status Open() {
    absl::StatusOr<std::unique_ptr<Store>> opened = Run(Store::Open(node_, options_));
    if (!opened.ok()) return opened.status();
    program_->store = *std::move(opened);
    return absl::OkStatus();
  }
  void Close() {
    Run(CloseTask(&store()));
    program_->store = nullptr;
  }
  absl::Status Wipe() { return Run(Store::Wipe(node_, options_.directory)); }

  // Crashes and restarts the machine, without reopening the store.
  void Crash() {
    program_ = nullptr;
    node_->Restart();
    AwaitProgram();
  }

  ApplyBatch NewBatch() { return ApplyBatch(store().epoch()); }
  absl::Status Write(ApplyBatch batch) { return Run(store().Write(std::move(batch))); }
  View NewView(GroupId group = kGroup) {
    absl::StatusOr<View> view = store().NewView(group);
    CHECK(view.ok()) << view.status();
    return *std::move(view);
  }
  // Calls `step` with each resume position, starting from "", until the work is done.
  template <typename Step>
  absl::Status RunSteps(Step step) {
    std::optional<std::string> resume = "";
    while (resume.has_value()) {
      absl::StatusOr<WorkStep> done = Run(step(*resume));
      if (!done.ok()) return done.status();
      resume = std::move(done->resume);
    }
    return absl::OkStatus();
  }
  // Runs a pass of folding, and returns the number of rows that it wrote to files.
  absl::StatusOr<uint64_t> Fold(const KeyRange& range, runtime::Timestamp horizon,
                                runtime::Timestamp now,
                                runtime::Timestamp settled = runtime::Timestamp::Max(),
                                bool erases = false) {
    uint64_t folded = 0;
    for (std::optional<KeyRange> rest = range; rest.has_value();) {
      absl::StatusOr<FoldStep> step =
          Run(store().Fold(kGroup, {*rest, horizon, std::min(now, settled), now, {}, erases}));
      if (!step.ok()) return step.status();
      folded += step->folded;
      rest = std::move(step->rest);
    }
    return folded;
  }
  void RunFor(runtime::Duration length) { universe_.RunFor(length); }

 private:
  struct Program final : simulated::NodeProgram {
    explicit Program(runtime::World& world) : scope(world.loop(0)) {}
    std::unique_ptr<Store> store;
    runtime::TaskScope scope;
  };

  template <typename T>
  static runtime::Task<void> StoreResult(runtime::Task<T> task, std::optional<T>* result) {
    result->emplace(co_await std::move(task));
  }
  template <typename T>
  static runtime::Task<void> Drop(runtime::Task<T> task) {
    const T result = co_await std::move(task);
    static_cast<void>(result);
  }
  static runtime::Task<void> OpenInto(runtime::World* world, StoreOptions options,
                                      std::unique_ptr<Store>* store) {
    absl::StatusOr<std::unique_ptr<Store>> opened = co_await Store::Open(world, options);
    if (opened.ok()) *store = *std::move(opened);
  }
  static runtime::Task<bool> CloseTask(Store* store) {
    co_await store->Close();
    co_return true;
  }
  void AwaitProgram() {
    CHECK(universe_.RunUntil([this] { return program_ != nullptr; },
                             runtime::Duration(1'000'000'000)));
  }

  StoreOptions options_;
  simulated::Universe universe_;
  simulated::NodeWorld* node_ = nullptr;
  Program* program_ = nullptr;  // The node's running program; null until it starts.
};

}  // namespace storage

#endif  // TESTS_STORAGE_STORE_RIG_H_

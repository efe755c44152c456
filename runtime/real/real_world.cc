#include "runtime/real/real_world.h"

#include <leveldb/env.h>
#include <pthread.h>
#include <time.h>

#include <random>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/stack.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/metrics/metrics.h"
#include "runtime/real/files/host_files.h"
#include "runtime/real/network/real_network.h"
#include "runtime/real/process/host_clocks.h"
#include "runtime/real/process/text_log.h"
#include "runtime/real/sockets/local_datagrams.h"
#include "runtime/real/threads/chosen_experiments.h"
#include "runtime/real/threads/cores.h"
#include "runtime/real/threads/helper_threads.h"
#include "runtime/real/threads/loop.h"
#include "runtime/real/threads/mutex.h"
#include "runtime/real/threads/real_throttle.h"

namespace real {
namespace {

int LoopCount(const RealWorldOptions& options) {
  return options.loops > 0 ? options.loops : CoreCount();
}

}  // namespace

struct RealWorld::Parts {
  // One compaction thread per loop is enough, because a loop rarely has several stores.
  explicit Parts(RealWorldOptions given) : options(std::move(given)), files(LoopCount(options)) {}

  // Must handle partly initialised members, because Create() returns at the first error.
  ~Parts() {
    for (auto& loop : loops) loop->Stop();
    // Destroy the tasks while the helper threads exist: a task waits for its running blocking work.
    for (auto& loop : loops) {
      loop->DropAll([&] {
        if (network != nullptr) network->StopCallsOn(loop.get());
      });
    }
    network.reset();
  }

  const RealWorldOptions options;
  runtime::Metrics metrics;
  runtime::ClusterLevel level;
  HostClocks clocks;
  HostFiles files;
  LocalDatagrams datagrams;
  std::unique_ptr<TextLog> log;
  std::unique_ptr<ChosenExperiments> experiments;
  RealThrottle throttle{&metrics};
  Cores cores{CoreCount(), &throttle};
  std::vector<std::unique_ptr<Loop>> loops;
  std::unique_ptr<HelperThreads> helpers;
  std::unique_ptr<RealNetwork> network;
};

namespace {

absl::StatusOr<std::unique_ptr<TextLog>> MakeLog(const RealWorldOptions& options) {
  switch (options.log) {
    case LogDestination::kNowhere:
      return TextLog::ToNowhere();
    case LogDestination::kStandardError:
      return TextLog::ToStandardError(options.log_minimum);
    case LogDestination::kFile:
      return TextLog::ToFile(options.log_file, options.log_minimum);
  }
  return absl::InvalidArgumentError("no such log destination");
}

// glibc's default follows `ulimit -s`, and is only 2 MB if that is unlimited. The new default also
// applies to the threads of libraries.
void SetDefaultStackSize() {
  pthread_attr_t attributes;
  CHECK_EQ(pthread_attr_init(&attributes), 0);
  CHECK_EQ(pthread_attr_setstacksize(&attributes, runtime::kOtherStackBytes), 0);
  CHECK_EQ(pthread_setattr_default_np(&attributes), 0);
  pthread_attr_destroy(&attributes);
}

uint64_t SeedFromSystem() {
  std::random_device device;
  return (uint64_t{device()} << 32) | device();
}

// A task that a thread outside the loops waits for.
class RootTask final : private runtime::internal::TaskObserver {
 public:
  explicit RootTask(runtime::Task<void> task) : task_(std::move(task)) {}

  // Must be called on the loop.
  void Start() { task_.Start(/*cancel=*/nullptr, this); }

  // Must be called outside the loop.
  void WaitForEnd() {
    MutexLock lock(&mutex_);
    while (!ended_) changed_.Wait(&mutex_);
  }

 private:
  void TaskEnded() override {
    task_ = runtime::Task<void>();  // The frame must be destroyed on its loop.
    MutexLock lock(&mutex_);
    ended_ = true;
    changed_.NotifyAll();  // Under the lock: the waiter destroys *this.
  }

  runtime::Task<void> task_;
  Mutex mutex_;
  Condition changed_;
  bool ended_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<RealNetwork>> RealWorld::MakeNetwork(Parts* parts) {
  RealNetworkWorld world{
      {}, parts->helpers.get(), &parts->clocks, parts->log.get(), &parts->metrics, &parts->level};
  for (auto& loop : parts->loops) world.loops.push_back(loop.get());
  const RealWorldOptions& options = parts->options;
  world.loops.resize(world.loops.size() - static_cast<size_t>(options.session_loops));
  return RealNetwork::Create({options.node, options.listen_address, options.tls, options.calls_max,
                              options.queue_bytes_max, options.batch_bytes_max, options.cluster,
                              options.edition, options.connections_max, options.on_foreign_call},
                             world);
}

absl::StatusOr<std::unique_ptr<RealWorld>> RealWorld::Create(RealWorldOptions options) {
  if (options.loops < 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("the number of event loops cannot be ", options.loops));
  }
  if (options.helper_threads <= 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("the number of helper threads cannot be ", options.helper_threads));
  }
  SetDefaultStackSize();
  auto parts = std::make_unique<Parts>(std::move(options));
  ASSIGN_OR_RETURN(parts->log, MakeLog(parts->options));
  parts->log->CountDroppedLinesIn(&parts->metrics);
  parts->experiments = std::make_unique<ChosenExperiments>(parts->options.without_rules);
  const int loops = LoopCount(parts->options);
  runtime::Random seeds(parts->options.seed.value_or(SeedFromSystem()));
  for (int i = 0; i < loops + parts->options.session_loops; ++i) {
    parts->loops.push_back(
        std::make_unique<Loop>(seeds.Next(), i < loops ? nullptr : &parts->cores, i));
    parts->loops.back()->CountGuestsIn(&parts->metrics);
    RETURN_IF_ERROR(parts->loops.back()->Start());
  }
  parts->helpers = std::make_unique<HelperThreads>(parts->options.helper_threads, &parts->throttle);
  ASSIGN_OR_RETURN(parts->network, MakeNetwork(parts.get()));
  return std::unique_ptr<RealWorld>(new RealWorld(std::move(parts)));
}

RealWorld::RealWorld(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

RealWorld::~RealWorld() {
  CHECK(runtime::Executor::CurrentOrNull() == nullptr) << "a world cannot end on its own loop";
}

void RealWorld::RunToEnd(runtime::Task<void> task) {
  CHECK(runtime::Executor::CurrentOrNull() == nullptr)
      << "a loop must not block: co_await the task";
  RootTask root(std::move(task));
  loop(0).Post([&root] { root.Start(); });
  root.WaitForEnd();
}

runtime::Task<absl::StatusOr<uint32_t>> RealWorld::AskEdition(std::string address) {
  return parts_->network->AskEdition(std::move(address));
}

runtime::ProcessorTime RealWorld::ReadProcessorTime() {
  runtime::ProcessorTime time = parts_->throttle.ReadProcessorTime();
  for (const std::unique_ptr<Loop>& loop : parts_->loops) {
    if (const std::optional<runtime::Duration> used = loop->ReadCpuTime())
      time.loops.push_back(*used);
  }
  return time;
}

Keyring& RealWorld::keyring() { return parts_->network->keyring(); }
int RealWorld::port() const { return parts_->network->port(); }
runtime::NodeId RealWorld::node() const { return parts_->options.node; }
int RealWorld::loop_count() const { return static_cast<int>(parts_->loops.size()); }

runtime::Executor& RealWorld::loop(int index) {
  CHECK(index >= 0 && index < loop_count()) << "loop " << index << " of " << loop_count();
  return *parts_->loops[static_cast<size_t>(index)];
}

runtime::Clocks& RealWorld::clocks() { return parts_->clocks; }
runtime::Network& RealWorld::network() { return *parts_->network; }
runtime::Datagrams& RealWorld::datagrams() { return parts_->datagrams; }
leveldb::Env& RealWorld::files() { return parts_->files; }
runtime::Blocking& RealWorld::blocking() { return *parts_->helpers; }
std::string RealWorld::RecentLog() { return parts_->log->Recent(); }
runtime::Log& RealWorld::log() { return *parts_->log; }
runtime::ClusterLevel& RealWorld::level() { return parts_->level; }
runtime::Metrics& RealWorld::metrics() { return parts_->metrics; }
runtime::Experiments& RealWorld::experiments() { return *parts_->experiments; }
runtime::Random& RealWorld::random() { return Loop::Current().random(); }

}  // namespace real

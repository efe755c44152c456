#include "server/real_node.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cluster/founding/arrival.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/files/private_folder.h"
#include "runtime/real/objects/object_stores.h"
#include "runtime/real/process/process_memory.h"
#include "runtime/real/process/resource_use.h"
#include "runtime/real/sockets/connection_limit.h"
#include "runtime/real/sockets/dial.h"
#include "runtime/real/sockets/listen_address.h"
#include "runtime/real/sockets/socket_address.h"
#include "runtime/real/threads/container_limits.h"
#include "runtime/real/threads/cores.h"
#include "runtime/real/tls/join_secret.h"
#include "runtime/real/tls/secret.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "runtime/world/clocks.h"
#include "server/certificate_watch.h"
#include "server/cluster_time.h"
#include "server/disk_space.h"
#include "server/disk_wait.h"
#include "server/node_logins.h"
#include "server/store_options.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/expression/functions/identifiers/random_uuid.h"
#include "storage/store/guards/whole_file.h"

namespace server {

using runtime::NodeId;
using runtime::Task;

namespace {

// How often options.stopped is polled.
constexpr runtime::Duration kLookEvery = std::chrono::milliseconds(40);

MachineShare ShareOfMachine(const RealNodeOptions& options) {
  const auto share = [&options](uint64_t all) {
    return static_cast<int>(std::clamp<uint64_t>(all / options.nodes_in_process, 1, INT32_MAX));
  };
  return {.cores = share(static_cast<uint64_t>(real::CoreCount())),
          .memory_mb = share(real::UsableMemoryBytes() >> 20),
          .descriptors = share(real::RaiseDescriptorLimit())};
}

MachineUse ReadMachineUse(const std::string& data) {
  runtime::ReadMemoryPressure();
  const real::DiskSpace disk = real::ReadDiskSpace(data).value_or(real::DiskSpace());
  return {.disk_size = disk.total_bytes,
          .disk_free = disk.free_bytes,
          .data = real::BytesInDirectory(data),
          .memory = real::ResidentMemoryBytes(),
          .memory_limit = real::UsableMemoryBytes(),
          .processor = real::ProcessorTimeUsed()};
}

absl::StatusOr<cluster::Identity> Identify(const RealNodeOptions& options,
                                           const std::string& address) {
  ASSIGN_OR_RETURN(const std::unique_ptr<real::RealWorld> nobody, MakeNobody(options.tls));
  return nobody->RunUntilDone(cluster::Arrive(nobody.get(), {.data = options.data,
                                                             .address = address,
                                                             .join = options.join,
                                                             .shards = options.shards,
                                                             .replicas = options.replicas,
                                                             .keeps_own_time = options.time.cluster,
                                                             .stopped = options.stopped}));
}

absl::Status CheckSizes(const RealNodeOptions& options) {
  if (options.shards < 1 || options.shards > sql::kFoundingShardsMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a cluster begins with 1 to ", sql::kFoundingShardsMax, " shards, not ", options.shards));
  }
  constexpr int kReplicasMax = paxos::Configuration::kMembersMax - 2;
  if (options.replicas < 1 || options.replicas > kReplicasMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("a shard has 1 to ", kReplicasMax, " replicas, not ", options.replicas));
  }
  if (options.max_connections < 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("--max-connections must be at least 1, not ", options.max_connections));
  }
  if (options.keep_audit < 1 || options.keep_audit > 36'500) {
    return absl::InvalidArgumentError(
        absl::StrCat("--keep-audit must be from 1 to 36500 days, not ", options.keep_audit));
  }
  if (options.keep_versions < 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("--keep-versions must be at least 1 second, not ", options.keep_versions));
  }
  RETURN_IF_ERROR(CheckEraseAfter(options.erase_after));
  if (options.copy_rate < 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--copy-rate limits copying at 1 MB/s or more (0: no limit), not at ", options.copy_rate));
  }
  return CheckSizeFlags(options.sizes);
}

// What a node needs to know before it has a world.
struct Entry {
  Admission admission;
  std::optional<ProbationRecord> probation;
  std::string set_aside;  // The folder that an accidental cluster was moved to, if any.
};

// `findable` says that other nodes may know `address` from an earlier life of this one.
absl::StatusOr<Entry> PrepareEntry(const RealNodeOptions& options, const std::string& address,
                                   bool findable) {
  ASSIGN_OR_RETURN(const real::HostAndPort advertised, real::ParseHostAndPort(address));
  ASSIGN_OR_RETURN(const std::unique_ptr<real::RealWorld> nobody, MakeNobody(options.tls));
  RETURN_IF_ERROR(nobody->RunUntilDone(CheckTime(nobody.get(), options.time)));
  leveldb::Env* const files = &nobody->files();
  RETURN_IF_ERROR(cluster::CheckNoForeignFiles(files, options.data));
  Entry entry;
  ASSIGN_OR_RETURN(entry.probation, ReadProbation(files, options.data));
  const bool joins = !options.join.empty() && options.join.front() != address;
  if (joins && entry.probation && !entry.probation->claimed_by.empty()) {
    ASSIGN_OR_RETURN(entry.set_aside, SetClusterAside(files, options.data, *entry.probation));
    entry.probation.reset();
  }
  ASSIGN_OR_RETURN(entry.admission, DecideAdmission(nobody.get(), options, advertised.host));
  // The cluster may have grown under a release that knows no probation.
  const absl::StatusOr<cluster::Directory> known =
      cluster::DataDirectory::ReadKnown(files, options.data);
  if (entry.probation && entry.probation->claimed_by.empty() && known.ok() &&
      known->nodes().size() > 1) {
    RETURN_IF_ERROR(EndProbation(files, options.data));
    entry.probation.reset();
  }
  if (!entry.admission.founds || !findable) return entry;
  ProbationRecord record;
  if (options.tls.enabled() || !entry.admission.join_secrets.empty()) {
    record.keys = entry.admission.secret_generated ? ProbationRecord::Keys::kGenerated
                                                   : ProbationRecord::Keys::kGiven;
  }
  RETURN_IF_ERROR(WriteProbation(files, options.data, record));
  entry.probation = std::move(record);
  return entry;
}

// All nodes may have the same list. One that names only this node still keeps it from founding.
void LeaveOutSelf(const std::string& address, std::vector<std::string>* join) {
  if (std::erase(*join, address) > 0 && join->empty()) join->push_back(address);
}

Task<absl::StatusOr<std::string>> AnswerYes(NodeId, std::string) { co_return ""; }

// `*open` says whether the node must be closed. Node::Open() may succeed although it is cancelled.
Task<absl::Status> OpenAndNote(Node* node, bool* open) {
  const absl::Status opened = co_await node->Open();
  *open = opened.ok();
  co_return opened;
}

// Returns the result of the task that ends first. The other one is cancelled.
Task<absl::Status> FirstOf(Task<absl::Status> one, Task<absl::Status> other) {
  std::vector<Task<absl::Status>> both;
  both.push_back(std::move(one));
  both.push_back(std::move(other));
  co_return (co_await runtime::WhenAny(std::move(both))).second;
}

Task<absl::Status> WaitForNode(Node* node, runtime::Duration timeout) {
  co_return co_await runtime::WithTimeout(timeout, node->WaitUntilServing());
}

Task<absl::Status> WaitForStop(std::function<bool()> stopped) {
  while (!stopped()) CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kLookEvery));
  co_return absl::CancelledError("the node was stopped before all shards answered");
}

// "host:port", as ParseHostAndPort() reads it.
std::string Join(const std::string& host, int port) {
  const bool ipv6 = host.find(':') != std::string::npos;
  return absl::StrCat(ipv6 ? "[" : "", host, ipv6 ? "]:" : ":", port);
}

// Whether `host` is a wildcard address, which cannot be advertised to peers.
bool IsAnyAddress(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

bool IsOnlyOnLoopback(const RealNodeOptions& options) {
  return std::ranges::all_of(std::array{options.listen, options.sql_listen, options.http_listen},
                             [](const std::string& one) {
                               return one.empty() || one.starts_with("127.") ||
                                      one.starts_with("[::1]:") || one.starts_with("localhost:");
                             });
}

// Returns the address to advertise for a node that listens on `port`.
absl::StatusOr<std::string> AddressToTell(const RealNodeOptions& options, int port) {
  if (!options.advertise.empty()) return options.advertise;
  ASSIGN_OR_RETURN(const real::HostAndPort listen, real::ParseHostAndPort(options.listen));
  if (IsAnyAddress(listen.host)) {
    return absl::InvalidArgumentError(
        absl::StrCat("other nodes cannot reach ", options.listen,
                     ": give this node's address with --advertise HOST:PORT"));
  }
  return Join(listen.host, port);
}

// Opens a client listener and stores its public address in `*told`. `node` is the node's advertised
// address.
absl::StatusOr<std::unique_ptr<real::ClientListener>> ListenForClients(const std::string& address,
                                                                       const real::TlsOptions& tls,
                                                                       size_t connections_max,
                                                                       const std::string& node,
                                                                       std::string* told) {
  if (address.empty()) return nullptr;
  ASSIGN_OR_RETURN(const real::HostAndPort listen, real::ParseHostAndPort(address));
  ASSIGN_OR_RETURN(std::unique_ptr<real::ClientListener> listener,
                   real::ClientListener::Open({.address = address,
                                               .certificate_file = tls.certificate_file,
                                               .key_file = tls.key_file,
                                               .connections_max = connections_max}));
  ASSIGN_OR_RETURN(const real::HostAndPort machine, real::ParseHostAndPort(node));
  *told = Join(IsAnyAddress(listen.host) ? machine.host : listen.host, listener->port());
  return listener;
}

}  // namespace

absl::Status CheckOptions(const RealNodeOptions& options) {
  RETURN_IF_ERROR(real::ParseHostAndPort(options.listen).status());
  for (const std::string& one : {options.advertise, options.sql_listen, options.http_listen}) {
    if (!one.empty()) RETURN_IF_ERROR(real::ParseHostAndPort(one).status());
  }
  if (!options.tls.join_secrets.empty()) {
    RETURN_IF_ERROR(real::DeriveTlsFiles(options.tls.join_secrets).status());
  }
  return CheckSizes(options);
}

absl::StatusOr<std::unique_ptr<real::RealWorld>> MakeNobody(const real::TlsOptions& tls) {
  real::RealWorldOptions options;
  options.node = NodeId(0);
  options.loops = 1;
  options.helper_threads = 1;
  options.tls = tls;
  options.log = real::LogDestination::kNowhere;
  return real::RealWorld::Create(std::move(options));
}

absl::StatusOr<Admission> InitCluster(RealNodeOptions options) {
  ASSIGN_OR_RETURN(const real::HostAndPort listen, real::ParseHostAndPort(options.listen));
  ASSIGN_OR_RETURN(const std::string address, AddressToTell(options, listen.port));
  ASSIGN_OR_RETURN(const real::HostAndPort advertised, real::ParseHostAndPort(address));
  RETURN_IF_ERROR(CheckSizes(options));
  ASSIGN_OR_RETURN(const std::unique_ptr<real::RealWorld> nobody, MakeNobody(options.tls));
  leveldb::Env* const files = &nobody->files();
  ASSIGN_OR_RETURN(const std::optional<cluster::Identity> member,
                   cluster::DataDirectory::Read(files, options.data));
  if (member) {
    ASSIGN_OR_RETURN(const auto probation, ReadProbation(files, options.data));
    if (!probation) {
      return absl::FailedPreconditionError(absl::StrCat(
          options.data, " holds node ", member->node.value(), " of a cluster already"));
    }
    ASSIGN_OR_RETURN(const auto lock, storage::DirectoryLock::Take(files, options.data));
    RETURN_IF_ERROR(EndProbation(files, options.data));
    return Admission();
  }
  RETURN_IF_ERROR(cluster::CheckNoForeignFiles(files, options.data));
  RETURN_IF_ERROR(CheckNothingToJoin(options));
  options.join.clear();
  ASSIGN_OR_RETURN(Admission admission, DecideAdmission(nobody.get(), options, advertised.host));
  RETURN_IF_ERROR(EndProbation(files, options.data));
  RETURN_IF_ERROR(Identify(options, address).status());
  return admission;
}

absl::StatusOr<std::unique_ptr<RealNode>> RealNode::Create(RealNodeOptions options) {
  ASSIGN_OR_RETURN(const real::HostAndPort listen, real::ParseHostAndPort(options.listen));
  ASSIGN_OR_RETURN(const std::string address, AddressToTell(options, listen.port));
  RETURN_IF_ERROR(CheckOptions(options));
  const MachineShare machine = ShareOfMachine(options);
  const NodeSizes sizes = ChooseSizes(machine, options.sizes);
  real::WatchProcessMemory(ChooseMemoryMarks(machine, sizes, options.nodes_in_process));
  // Check the addresses before any file is created.
  for (const std::string& one : {options.listen, options.sql_listen, options.http_listen}) {
    if (!one.empty()) RETURN_IF_ERROR(real::CheckListenAddress(one));
  }
  ASSIGN_OR_RETURN(auto logins, NodeLogins::Load(options.logins, options.tls));
  const ConnectionBudget budget = DivideDescriptors(static_cast<size_t>(machine.descriptors),
                                                    static_cast<size_t>(options.max_connections));
  LeaveOutSelf(address, &options.join);
  ASSIGN_OR_RETURN(Entry entry, PrepareEntry(options, address, /*findable=*/listen.port != 0));
  Admission& admission = entry.admission;
  options.tls.join_secrets = admission.join_secrets;
  if (options.database_names.empty() && admission.edition == 0) options.database_names = {"*"};
  if (admission.edition < 2) options.database_names.emplace_back("postgres");
  ASSIGN_OR_RETURN(const cluster::Identity identity, Identify(options, address));
  real::RealWorldOptions world_options;
  world_options.edition = admission.edition;
  world_options.connections_max = budget.peers;
  world_options.node = identity.node;
  if (!absl::SimpleHexAtoi(identity.cluster, &world_options.cluster)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the file ", options.data, "/identity does not name a cluster"));
  }
  world_options.loops = sizes.shard_loops;
  world_options.session_loops = sizes.sql_loops;
  world_options.helper_threads = std::max(world_options.helper_threads, 2 * machine.cores);
  world_options.listen_address = options.listen;
  world_options.tls = options.tls;
  const auto probation = std::make_shared<std::optional<Probation>>(std::move(entry.probation));
  world_options.on_foreign_call = [probation](const std::string& from, NodeId caller) {
    if (*probation) (*probation)->OnForeignCall(from, caller, runtime::Now());
  };
  if (!options.log_file.empty()) {
    world_options.log = real::LogDestination::kFile;
    world_options.log_file = options.log_file;
  }
  ASSIGN_OR_RETURN(std::unique_ptr<real::RealWorld> world,
                   real::RealWorld::Create(std::move(world_options)));
  cluster::NodeRecord self{.node = identity.node,
                           .zone = options.zone.empty() ? options.region : options.zone,
                           .started = world->clocks().Realtime(),
                           .region = options.region};
  ASSIGN_OR_RETURN(self.address, AddressToTell(options, world->port()));
  std::unique_ptr<RealNode> node(new RealNode(std::move(options), std::move(world), std::move(self),
                                              std::move(admission), budget, sizes));
  node->logins_ = std::move(logins);
  RETURN_IF_ERROR(node->Listen());
  node->probation_ = probation;
  node->Warn(identity.levels.current, entry.set_aside);
  return node;
}

void RealNode::Warn(runtime::Level level, const std::string& set_aside) {
  const auto warn = [this](absl::string_view event, std::string text) {
    world_->log().Write(runtime::Severity::kWarning, event, {{"warning", text}});
    warnings_.push_back(std::move(text));
  };
  if (!set_aside.empty()) {
    warn("server.second_cluster_set_aside",
         absl::StrCat("the cluster that this node had founded by accident is now in ", set_aside,
                      ". Delete that folder unless you need what clients wrote there."));
  }
  if (admission_.unprotected) {
    warn(
        "server.unprotected",
        absl::StrCat("any host that reaches ", self_.address,
                     " can join this cluster, and read and change all its data. Run all nodes with "
                     "--join-secret or certificates, and without --allow-plain-nodes "
                     "(docs/operate/operations.md)."));
  }
  if (const std::optional<std::string> text = logins_->WarningOfLocalTrust()) {
    // A node that only this machine can reach is mostly a developer's, so its banner stays short.
    if (IsOnlyOnLoopback(options_)) {
      world_->log().Write(runtime::Severity::kWarning, "server.local_trust", {{"warning", *text}});
    } else {
      warn("server.local_trust", *text);
    }
  }
  if (level < runtime::kNewestLevel) {
    warn("server.old_level",
         absl::StrCat("the cluster is at ", runtime::DescribeLevel(level), ". Once all nodes run ",
                      runtime::ReleaseNumber(),
                      ", end the upgrade with isochron finalize. A lone node does that by "
                      "itself when it must (docs/operate/upgrading.md)."));
  }
  if (std::cmp_less(budget_.sessions, options_.max_connections)) {
    warn("server.few_descriptors",
         absl::StrCat("the limit on open files allows only ", budget_.sessions,
                      " SQL connections, not ", options_.max_connections,
                      ". Raise it (ulimit -Hn, or LimitNOFILE of systemd)."));
  }
  for (const std::string& text : WarningsOfSizes(ShareOfMachine(options_), options_.sizes))
    warn("server.little_memory", text);
  world_->log().Write(runtime::Severity::kInfo, "server.resources",
                      {{"cores", real::CoreCount()},
                       {"sql_loops", sizes_.sql_loops},
                       {"sql_memory_mb", sizes_.sql_memory_mb},
                       {"cache_mb", sizes_.cache_mb},
                       {"write_buffer_mb", sizes_.write_buffer_mb},
                       {"open_files", sizes_.open_files},
                       {"shard_loops", sizes_.shard_loops}});
}

absl::Status RealNode::Listen() {
  ASSIGN_OR_RETURN(sql_, ListenForClients(options_.sql_listen, options_.tls, budget_.sql,
                                          self_.address, &self_.sql_address));
  ASSIGN_OR_RETURN(http_, ListenForClients(options_.http_listen, options_.tls, budget_.http,
                                           self_.address, &self_.http_address));
  return logins_->Attach(world_.get(), sql_.get(), http_.get());
}

bool RealNode::has_client_tls() const { return logins_->tls(); }

absl::Status RealNode::WatchFiles() {
  file_watch_ = std::make_unique<runtime::TaskScope>(runtime::Executor::Current());
  file_watch_->Spawn(logins_->Watch(std::bind_front(&Front::SetAccessRules, &node_->front())));
  if (!options_.tls.enabled()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const real::HostAndPort self, real::ParseHostAndPort(self_.address));
  std::vector<real::ClientListener*> sharing;
  if (!logins_->has_own_certificate()) sharing = {sql_.get(), http_.get()};
  file_watch_->Spawn(WatchCertificates(world_.get(), self.host, logins_->separate_authorities(),
                                       std::move(sharing)));
  return absl::OkStatus();
}

RealNode::RealNode(RealNodeOptions options, std::unique_ptr<real::RealWorld> world,
                   cluster::NodeRecord self, Admission admission, ConnectionBudget budget,
                   NodeSizes sizes)
    : options_(std::move(options)),
      world_(std::move(world)),
      self_(std::move(self)),
      admission_(std::move(admission)),
      budget_(budget),
      sizes_(sizes) {}

RealNode::~RealNode() { Close(Node::Leaving::kWithAll); }

absl::Status RealNode::Open(const cluster::Directory& news) {
  return world_->RunUntilDone(OpenUnlessClaimed(news));
}

Task<absl::Status> RealNode::OpenUnlessClaimed(cluster::Directory news) {
  absl::Status opened;
  if (std::optional<Probation>& probation = *probation_) {
    probation->Begin(runtime::Now());
    on_probation_ = world_->network().Serve(cluster::kIsOnProbation, &world_->loop(0), AnswerYes);
    opened = co_await WaitUnlessClaimed(
        [listening = &*probation] { return listening->HasListened(runtime::Now()); });
  }
  if (opened.ok()) opened = co_await OpenNode(this, std::move(news));
  co_return claimed() ? co_await StandAside() : opened;
}

Task<absl::Status> RealNode::WaitUnlessClaimed(std::function<bool()> done) {
  while (!options_.stopped() && !claimed()) {
    if (done()) co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kLookEvery));
  }
  co_return absl::CancelledError("the node was stopped before it had opened its data");
}

Task<absl::Status> RealNode::PassProbation() {
  probation_->reset();
  on_probation_ = {};
  co_return co_await runtime::RunBlocking(
      &world_->blocking(), [this] { return EndProbation(&world_->files(), options_.data); });
}

Task<absl::Status> RealNode::StandAside() {
  co_await CloseNode(this, Node::Leaving::kWithAll);
  const std::string reason = probation_->value().Explain(options_.data);
  world_->log().Write(runtime::Severity::kError, "server.second_cluster", {{"error", reason}});
  CO_ASSIGN_OR_RETURN(lock_, co_await runtime::RunBlocking(&world_->blocking(), [this] {
                        return storage::DirectoryLock::Take(&world_->files(), options_.data);
                      }));
  CO_RETURN_IF_ERROR(co_await runtime::RunBlocking(
      &world_->blocking(), [this, record = probation_->value().record()] {
        return WriteProbation(&world_->files(), options_.data, record);
      }));
  closed_front_ = std::make_unique<ClosedFront>(world_.get(), reason, sql_.get(), http_.get(),
                                                HttpServerOptions{.tls = has_client_tls()});
  co_return absl::OkStatus();
}

Task<absl::Status> RealNode::OpenNode(RealNode* node, cluster::Directory news) {
  real::RealWorld* const world = node->world_.get();
  CO_ASSIGN_OR_RETURN(
      std::unique_ptr<cluster::DataDirectory> data,
      co_await runtime::RunBlocking(&world->blocking(),
                                    [files = &world->files(), path = node->options_.data] {
                                      return cluster::DataDirectory::Open(files, path);
                                    }));
  NodeOptions options;
  options.self = node->self_;
  options.directory.seeds = node->options_.join;
  options.master.rules.replicas = static_cast<size_t>(node->options_.replicas);
  options.shard_loops = node->sizes_.shard_loops;
  options.host.store = StoreOptionsFor(node->sizes_, node->options_.erase_after);
  ReserveDisk(node->options_.data, node->options_.sizes, node->sizes_.shard_loops, &options.host);
  options.host.copied_bytes_per_second = 1'000'000 * static_cast<size_t>(node->options_.copy_rate);
  if (node->options_.rest_when_idle) options.host.rest_after = std::chrono::seconds(5);
  options.shards.machine.row_cache_bytes = node->sizes_.row_cache_bytes();
  options.shards.machine.neighbours_max = 32;
  options.shards.machine.version_retention = std::chrono::seconds(node->options_.keep_versions);
  options.front.database.history.disk_is_low = std::bind_front(DiskIsLow, node->options_.data);
  options.shards.participant.wound_wait = node->options_.wound_wait;
  options.gateway.scratch = &node->scratch_;
  if (node->options_.tiny_files) UseTinyFiles(&options);
  if (node->options_.no_folding) options.host.store.files.folds = false;
  options.master.processor_time = [world] { return world->ReadProcessorTime(); };
  options.front.database.dial = std::bind_front(real::Dial, &world->blocking());
  options.front.backup.open_store = real::OpenObjectStore;
  options.front.audit = {.folder = node->options_.data + "/audit",
                         .make_folder = real::MakePrivateFolder,
                         .retention = std::chrono::days(node->options_.keep_audit)};
  options.front.console = node->options_.console;
  options.front.monitor = {std::bind_front(&ReadMachineUse, node->options_.data),
                           node->options_.data};
  options.front.report = {.settings = node->options_.shown_settings,
                          .read_log = [world] { return world->RecentLog(); }};
  options.front.database.samples_timelines = true;
  options.front.database.idle_after = std::chrono::seconds(10);
  options.front.round_trips = node->options_.round_trips;
  options.front.database.workspace = &node->workspace_;
  options.front.database.experiments = node->options_.experiments;
  options.front.database.spread_tables = node->options_.spread_tables;
  options.front.database.enforce_rights = node->options_.enforce_rights;
  options.front.database.extension_folder = node->options_.extension_folder;
  options.front.clients.access = node->logins_->rules();
  options.front.clients.login_services = node->logins_->services();
  options.front.clients.database_names = node->options_.database_names;
  options.front.clients.connections_max = node->budget_.sessions;
  options.front.clients.secret = real::MakeSecret();
  sql::SetSecretOfUuids(real::MakeSecret());
  options.front.http.tls = node->has_client_tls();
  auto source = MakeTimeSource(world, node->options_.time, &options);
  CO_RETURN_IF_ERROR(
      co_await CheckChronydForChange(data.get(), source.get(), options.cluster_time));
  node->node_ = std::make_unique<Node>(world, std::move(source), std::move(data), options);
  node->node_->directory().Learn(news);
  Front& front = node->node_->front();
  if (node->http_ != nullptr) front.ServeHttp(node->http_.get());
  bool open = false;
  const absl::Status opened = co_await FirstOf(
      FirstOf(
          TellOfWaitForDisk(node->node_.get(), node->self_.node, !node->options_.log_file.empty()),
          OpenAndNote(node->node_.get(), &open)),
      node->WaitUnlessClaimed([] { return false; }));
  if (open && !opened.ok()) co_await node->node_->Close(Node::Leaving::kWithAll);
  if (opened.ok() && node->sql_ != nullptr && !node->claimed()) front.ServeSql(node->sql_.get());
  if (!opened.ok()) node->node_.reset();
  co_return opened.ok() ? node->WatchFiles() : opened;
}

absl::Status RealNode::WaitUntilServing(runtime::Duration timeout) {
  if (node_ == nullptr) return absl::UnavailableError(refusal());
  return world_->RunUntilDone(
      FirstOf(WaitForNode(node_.get(), timeout), WaitForStop(options_.stopped)));
}

std::string RealNode::DescribeTime() {
  return world_->RunUntilDone(server::DescribeTime(node_.get(), options_.time));
}

absl::Status RealNode::WaitUntilStopped() { return world_->RunUntilDone(WaitUntilOver()); }

Task<absl::Status> RealNode::WaitUntilOver() {
  while (!options_.stopped()) {
    if (node_ != nullptr && claimed()) CO_RETURN_IF_ERROR(co_await StandAside());
    if (node_ != nullptr && node_->directory().removed()) {
      co_return absl::FailedPreconditionError(absl::StrCat(
          "node ", self_.node.value(),
          " was removed from the cluster; to join it as a new one it needs a new data directory"));
    }
    const std::optional<Probation>& probation = *probation_;
    if (node_ != nullptr && probation &&
        (node_->directory().known().nodes().size() > 1 || probation->IsOver(runtime::Now()))) {
      // If the file stays, the next start ends the probation again.
      (co_await PassProbation()).IgnoreError();
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kLookEvery));
  }
  co_return absl::OkStatus();
}

void RealNode::Close(Node::Leaving leaving) { world_->RunUntilDone(CloseNode(this, leaving)); }

Task<void> RealNode::CloseNode(RealNode* node, Node::Leaving leaving) {
  node->on_probation_ = {};
  if (node->closed_front_ != nullptr) co_await node->closed_front_->Close();
  node->closed_front_.reset();
  if (node->node_ == nullptr) co_return;
  if (node->file_watch_ != nullptr) co_await node->file_watch_->Close();
  node->file_watch_.reset();
  co_await node->node_->Close(leaving);
  node->node_.reset();
}

}  // namespace server

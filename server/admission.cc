#include "server/admission.h"

#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cluster/data_directory.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/process/text_log.h"
#include "runtime/real/sockets/socket_listener.h"
#include "runtime/real/tls/join_secret.h"
#include "runtime/real/tls/keyring.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "server/real_node.h"
#include "storage/store/guards/whole_file.h"

namespace server {
namespace {

using JoinSecrets = std::vector<std::string>;

constexpr runtime::Duration kMemberWaitMax = std::chrono::seconds(30);
constexpr runtime::Duration kMemberTimeout = std::chrono::seconds(3);
constexpr runtime::Duration kMemberPause = std::chrono::milliseconds(250);
// A node that has refused is asked seldom, or it might take the joiner for a member (probation.h).
constexpr runtime::Duration kPauseAfterRefusal = std::chrono::seconds(5);

std::string SecretPath(const RealNodeOptions& options) { return options.data + "/join-secret"; }

absl::StatusOr<JoinSecrets> ReadSecrets(runtime::World* world, const std::string& path) {
  const absl::StatusOr<std::optional<std::string>> text =
      storage::ReadWholeFile(&world->files(), path);
  if (!text.ok() || !text->has_value()) {
    return absl::FailedPreconditionError(absl::StrCat("cannot read the join secret file ", path));
  }
  JoinSecrets secrets =
      absl::StrSplit(text->value_or(""), absl::ByAnyChar("\r\n"), absl::SkipEmpty());
  const absl::Status valid = secrets.empty() ? absl::InvalidArgumentError("it is empty")
                                             : real::DeriveTlsFiles(secrets).status();
  if (valid.ok()) return secrets;
  return absl::InvalidArgumentError(
      absl::StrCat("the join secret file ", path, " is invalid: ", valid.message()));
}

// Returns the secrets given by the operator, or else those saved in the data directory.
absl::StatusOr<JoinSecrets> FindSecrets(runtime::World* world, const RealNodeOptions& options) {
  if (!options.join_secret_file.empty()) return ReadSecrets(world, options.join_secret_file);
  if (options.tls.join_secrets.empty() &&
      storage::FileExists(&world->files(), SecretPath(options))) {
    return ReadSecrets(world, SecretPath(options));
  }
  return options.tls.join_secrets;
}

absl::Status KeepSecrets(runtime::World* world, const RealNodeOptions& options,
                         const JoinSecrets& secrets) {
  if (secrets.empty() ||
      ReadSecrets(world, SecretPath(options)).value_or(JoinSecrets()) == secrets) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const std::unique_ptr<storage::DirectoryLock> lock,
                   storage::DirectoryLock::Take(&world->files(), options.data));
  RETURN_IF_ERROR(real::WriteJoinSecrets(SecretPath(options), secrets));
  return storage::SyncDirectory(&world->files(), options.data);
}

absl::StatusOr<uint32_t> ReadEdition(runtime::World* world, const std::string& data) {
  const std::string path = data + "/edition";
  ASSIGN_OR_RETURN(const std::optional<std::string> text,
                   storage::ReadWholeFile(&world->files(), path));
  uint32_t edition = 0;
  // Edition 0 is never written, so damage cannot turn a protected cluster into an open one.
  if (!text || (absl::SimpleAtoi(*text, &edition) && edition > 0)) return edition;
  return 1;
}

// Uses a temporary logger, because the node's own log is not open yet.
void LogWaiting(const RealNodeOptions& options, const absl::Status& reason) {
  constexpr runtime::Severity kSeverity = runtime::Severity::kWarning;
  const absl::StatusOr<std::unique_ptr<real::TextLog>> log =
      options.log_file.empty() ? real::TextLog::ToStandardError(kSeverity)
                               : real::TextLog::ToFile(options.log_file, kSeverity);
  if (!log.ok()) return;
  (*log)->Write(kSeverity, "server.waiting_to_join",
                {{"join", absl::StrJoin(options.join, ",")}, {"reason", reason.message()}});
}

bool IsRefusal(const absl::Status& status) {
  return absl::IsUnauthenticated(status) || absl::IsInvalidArgument(status);
}

// The edition of the first member that answers. ABORTED if isochron init has meanwhile founded a
// cluster in the node's own directory.
runtime::Task<absl::StatusOr<uint32_t>> AskMembers(real::RealWorld* world,
                                                   const RealNodeOptions* options) {
  const runtime::MonotonicTime deadline = runtime::Now() + kMemberWaitMax;
  absl::Status last;
  runtime::Duration timeout = kMemberTimeout;
  std::map<std::string, runtime::MonotonicTime> refused_at;
  for (bool first = true; runtime::Now() < deadline; first = false) {
    if (options->stopped()) co_return absl::CancelledError("the node was stopped before it joined");
    if (storage::FileExists(&world->files(), options->data + "/identity")) {
      co_return absl::AbortedError("the node has a cluster now");
    }
    std::erase_if(refused_at,
                  [](const auto& one) { return runtime::Now() - one.second > kPauseAfterRefusal; });
    size_t refusals = 0;
    bool timed_out = false;
    for (const std::string& member : options->join) {
      if (!refused_at.contains(member)) {
        const absl::StatusOr<uint32_t> edition =
            co_await runtime::WithTimeout(timeout, world->AskEdition(member));
        if (edition.ok()) co_return edition;
        timed_out = timed_out || absl::IsDeadlineExceeded(edition.status());
        if (IsRefusal(edition.status())) refused_at[member] = runtime::Now();
        if (IsRefusal(edition.status()) || refused_at.empty()) last = edition.status();
      }
      if (refused_at.contains(member) && ++refusals == options->join.size()) {
        co_return absl::FailedPreconditionError(
            absl::StrCat("cannot join the node at ", member, ": ", last.message()));
      }
    }
    if (timed_out) timeout *= 2;  // The machines may be busy.
    if (first) LogWaiting(*options, last);
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kMemberPause));
  }
  co_return absl::UnavailableError(absl::StrCat(
      "no cluster to join answers at ", absl::StrJoin(options->join, ", "), ": ", last.message(),
      "; if there is none yet, found it with isochron init on one node"));
}

absl::StatusOr<uint32_t> EditionToJoin(const RealNodeOptions& options, const JoinSecrets& secrets,
                                       const std::string& host) {
  real::TlsOptions tls = options.tls;
  tls.join_secrets = secrets;
  ASSIGN_OR_RETURN(const std::unique_ptr<real::RealWorld> world, MakeNobody(tls));
  if (const real::Keyring::Keys keys = world->keyring().Find(real::Protection::kCertificate)) {
    // Otherwise the cluster would register a member that it can never call.
    RETURN_IF_ERROR(real::CheckOwnCertificate(*keys, host));
  }
  return world->RunUntilDone(AskMembers(world.get(), &options));
}

runtime::Task<absl::Status> AskForEdition(real::RealWorld* world, std::string member) {
  co_return (co_await runtime::WithTimeout(kMemberTimeout, world->AskEdition(member))).status();
}

}  // namespace

absl::Status CheckNothingToJoin(const RealNodeOptions& options) {
  ASSIGN_OR_RETURN(const std::unique_ptr<real::RealWorld> world, MakeNobody(options.tls));
  for (const std::string& member : options.join) {
    const absl::Status asked = world->RunUntilDone(AskForEdition(world.get(), member));
    // After a timeout, the port is open but the node behind it is slow.
    if (!asked.ok() && !absl::IsUnauthenticated(asked) && !absl::IsDeadlineExceeded(asked))
      continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "a node runs at ", member, ", so there is a cluster already: join it with isochron start"));
  }
  return absl::OkStatus();
}

absl::Status WriteEdition(runtime::World* world, const std::string& data, uint32_t edition) {
  RETURN_IF_ERROR(storage::MakeDirectory(&world->files(), data));
  if (edition == 0) return absl::OkStatus();
  return storage::WriteWholeFile(&world->files(), data, "edition", absl::StrCat(edition, "\n"));
}

absl::StatusOr<Admission> DecideAdmission(runtime::World* world, const RealNodeOptions& options,
                                          const std::string& host) {
  ASSIGN_OR_RETURN(const std::optional<cluster::Identity> member,
                   cluster::DataDirectory::Read(&world->files(), options.data));
  Admission admission;
  ASSIGN_OR_RETURN(admission.join_secrets, FindSecrets(world, options));
  if (member) {
    ASSIGN_OR_RETURN(admission.edition, ReadEdition(world, options.data));
  } else if (!options.join.empty()) {
    const absl::StatusOr<uint32_t> edition = EditionToJoin(options, admission.join_secrets, host);
    if (absl::IsAborted(edition.status())) return DecideAdmission(world, options, host);
    ASSIGN_OR_RETURN(admission.edition, edition);
  }
  ASSIGN_OR_RETURN(const std::unique_ptr<real::SocketListener> port,
                   real::SocketListener::Open(options.listen));
  const bool has_keys = options.tls.enabled() || !admission.join_secrets.empty();
  admission.unprotected = !port->loopback() && (!has_keys || options.tls.allow_plain);
  if (admission.unprotected && !options.tls.allow_plain && admission.edition > 0) {
    if (member || !options.join.empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "other machines can reach ", options.listen,
          ": give all nodes the same --join-secret ('openssl rand -hex 16' makes one) or "
          "certificates, or let any host in with --allow-plain-nodes"));
    }
    admission = {.join_secrets = {real::MakeJoinSecret()}, .secret_generated = true};
  }
  admission.founds = !member && options.join.empty();
  if (!member) RETURN_IF_ERROR(WriteEdition(world, options.data, admission.edition));
  RETURN_IF_ERROR(KeepSecrets(world, options, admission.join_secrets));
  return admission;
}

}  // namespace server

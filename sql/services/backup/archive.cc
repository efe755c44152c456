#include "sql/services/backup/archive.h"

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "sql/engine/jobs/passing_error.h"
#include "sql/engine/types/error.h"

namespace sql::backup {

using runtime::Task;

namespace {

constexpr int kStoreTriesMax = 7;
constexpr runtime::Duration kFirstStorePause = std::chrono::milliseconds(100);

}  // namespace

std::string NameOfFile(const pb::File& file) {
  return absl::StrCat(file.folder(), "/", absl::BytesToHexString(file.sha256().substr(0, 16)),
                      ".data");
}

std::string NameOfPlace(const pb::Place& place) {
  const std::string& url = place.url();
  const size_t end = url.starts_with('/') ? url.size() : url.find('?');
  return std::string(absl::StripSuffix(url.substr(0, end), "/"));
}

absl::StatusOr<Archive> Archive::Open(runtime::World* world,
                                      const runtime::ObjectStoreOpener& opener, pb::Place place) {
  if (opener == nullptr) return NotSupported("a backup on this node");
  auto store = opener(
      {place.url(), place.access_key_id(), place.secret_access_key(), place.session_token()});
  if (!store.ok()) return SqlError(sqlstate::kInvalidParameter, store.status().message());
  return Archive(world, *std::move(store), std::move(place));
}

absl::Status Archive::Refuse(const char* state, const std::string& name,
                             absl::string_view problem) const {
  return SqlError(state,
                  absl::StrCat("backup file \"", NameOfPlace(place_), "/", name, "\" ", problem));
}

Task<absl::Status> Archive::EnsureKey(std::string unique) {
  if (!place_.key().empty()) co_return absl::OkStatus();
  const auto derive = [&] { return DeriveKey(Sha256(unique).substr(0, kSaltBytes), &place_); };
  co_return co_await runtime::RunBlocking(&world_->blocking(), derive, runtime::Blocks::kForClient);
}

Task<absl::Status> Archive::Try(const char* verb, std::string name,
                                std::function<absl::Status()> call) {
  runtime::Backoff backoff(kFirstStorePause, runtime::Duration::max());
  for (int tries = 1;; ++tries) {
    const absl::Status status =
        co_await runtime::RunBlocking(&world_->blocking(), call, runtime::Blocks::kLong);
    if (status.ok()) co_return status;
    const bool may_pass = absl::IsUnavailable(status) || absl::IsAborted(status);
    if (!may_pass || tries == kStoreTriesMax) {
      const absl::Status error =
          SqlError(absl::IsNotFound(status) ? sqlstate::kUndefinedFile : sqlstate::kIoError,
                   absl::StrCat("could not ", verb, " \"", NameOfPlace(place_), "/", name,
                                "\": ", status.message()));
      co_return may_pass ? MarkAsPassing(error) : error;
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(backoff.NextWithJitter(world_->random())));
  }
}

Task<absl::StatusOr<std::vector<std::string>>> Archive::List(std::string folder) {
  absl::StatusOr<std::vector<std::string>> names;
  const auto list = [&] { return (names = store_->List(folder)).status(); };
  CO_RETURN_IF_ERROR(co_await Try("list", folder, list));
  std::ranges::sort(*names);
  co_return names;
}

Task<absl::StatusOr<std::vector<runtime::ListedFile>>> Archive::ListFiles(std::string folder) {
  absl::StatusOr<std::vector<runtime::ListedFile>> files;
  const auto list = [&] { return (files = store_->ListFiles(folder)).status(); };
  CO_RETURN_IF_ERROR(co_await Try("list", folder, list));
  std::ranges::sort(*files, {}, &runtime::ListedFile::name);
  co_return files;
}

Task<absl::Status> Archive::CheckAnswers() {
  const auto ask = [this] {
    const absl::Status listed = store_->List("isochron-probe").status();
    return absl::IsUnavailable(listed) ? listed : absl::OkStatus();
  };
  co_return co_await Try("reach", "", ask);
}

Task<absl::Status> Archive::Delete(std::string name) {
  co_return co_await Try("delete", name, [&] { return store_->Delete(name); });
}

Task<absl::StatusOr<std::string>> Archive::SealOffLoop(std::string plain) {
  co_return co_await runtime::RunBlocking(
      &world_->blocking(), [&] { return Seal(plain, place_); }, runtime::Blocks::kForClient);
}

Task<absl::Status> Archive::WriteManifest(std::string name, const pb::Manifest* manifest) {
  CO_ASSIGN_OR_RETURN(const std::string sealed,
                      co_await SealOffLoop(manifest->SerializeAsString()));
  co_return co_await Try("write", name, [&] { return store_->Put(name, sealed); });
}

Task<absl::Status> Archive::WriteData(std::string plain, pb::File* file) {
  file->set_plain_bytes(plain.size());
  CO_ASSIGN_OR_RETURN(const std::string sealed, co_await SealOffLoop(std::move(plain)));
  file->set_bytes(sealed.size());
  file->set_sha256(std::string(HashOfSealed(sealed)));
  const std::string name = NameOfFile(*file);
  co_return co_await Try("write", name, [&] { return store_->Put(name, sealed); });
}

Task<absl::StatusOr<std::string>> Archive::Read(std::string name, std::string hash) {
  absl::StatusOr<std::string> sealed;
  const auto get = [&] { return (sealed = store_->Get(name)).status(); };
  if (unreadable_.contains(name)) co_return unreadable_.at(name);
  absl::Status read = co_await Try("read backup file", name, get);
  if (doubts_ && IsMarkedAsPassing(read)) {
    CO_RETURN_IF_ERROR((co_await List(name.substr(0, name.find('/')))).status());
    // The store may have returned just now.
    if (!(co_await runtime::RunBlocking(&world_->blocking(), get, runtime::Blocks::kLong)).ok())
      co_return unreadable_[name] = SqlError(sqlstate::kIoError, read.message());
    read = absl::OkStatus();
  }
  CO_RETURN_IF_ERROR(read);
  absl::StatusOr<std::string> plain = co_await runtime::RunBlocking(
      &world_->blocking(), [&] { return Unseal(*sealed, &place_); }, runtime::Blocks::kForClient);
  if (!plain.ok()) {
    const bool damaged = absl::IsDataLoss(plain.status());
    co_return Refuse(damaged ? sqlstate::kDataCorrupted : sqlstate::kInvalidParameter, name,
                     plain.status().message());
  }
  if (!hash.empty() && hash != HashOfSealed(*sealed))
    co_return Refuse(sqlstate::kDataCorrupted, name, "is not the file that the manifest lists");
  co_return plain;
}

Task<absl::StatusOr<std::string>> Archive::ReadData(const pb::File* file) {
  return Read(NameOfFile(*file), file->sha256());
}

Task<absl::StatusOr<pb::Manifest>> Archive::ReadManifest(std::string name) {
  CO_ASSIGN_OR_RETURN(const std::string plain, co_await Read(name, ""));
  pb::Manifest manifest;
  if (!manifest.ParseFromString(plain) || !name.starts_with(manifest.name() + "/"))
    co_return Refuse(sqlstate::kDataCorrupted, name, "belongs to another backup");
  co_return manifest;
}

}  // namespace sql::backup

#include "storage/store/guards/patch_list.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/log/write_ahead_log.h"
#include "storage/store/guards/whole_file.h"
#include "storage/store/read_errors.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

constexpr char kPatchListFile[] = "PATCHES";
constexpr char kPatchListTwinFile[] = "PATCHES-TWIN";

uint64_t PatchesIn(const std::optional<std::string>& count) {
  return count ? Decoder(*count).TakeFixed64() : 0;
}

// A file that does not exist is an empty list.
absl::StatusOr<Damage> ReadPatchListCopy(leveldb::Env* files, const std::string& generation,
                                         const char* name) {
  const std::string path = absl::StrCat(generation, "/", name);
  if (!FileExists(files, path)) return Damage();
  std::string sealed;
  RETURN_IF_ERROR(FromRead(ReadWholeFile(files, path, &sealed), path));
  const absl::StatusOr<absl::string_view> bytes = Unseal(kPatchListFile, sealed);
  if (!bytes.ok()) return absl::DataLossError(absl::StrCat("the store is damaged: ", path));
  return DecodeDamage(*bytes);
}

struct PatchListCopies {
  Damage list;
  bool agree = false;
};

// The list only grows, so the longer copy is the newer one.
absl::StatusOr<PatchListCopies> ReadPatchListCopies(leveldb::Env* files,
                                                    const std::string& generation) {
  absl::StatusOr<Damage> best = ReadPatchListCopy(files, generation, kPatchListFile);
  absl::StatusOr<Damage> other = ReadPatchListCopy(files, generation, kPatchListTwinFile);
  if (other.ok() && (!best.ok() || other->size() > best->size())) std::swap(best, other);
  RETURN_IF_ERROR(best.status());
  const bool is_damaged = absl::IsDataLoss(other.status()) || UnreadableFile(other.status());
  if (!is_damaged || best->empty()) RETURN_IF_ERROR(other.status());
  const bool agree = other.ok() && other->size() == best->size();
  return PatchListCopies{*std::move(best), agree};
}

absl::Status WritePatchListCopies(leveldb::Env* files, const std::string& generation,
                                  std::string bytes) {
  Seal(kPatchListFile, &bytes);
  RETURN_IF_ERROR(storage::WriteWholeFile(files, generation, kPatchListFile, bytes));
  return storage::WriteWholeFile(files, generation, kPatchListTwinFile, bytes);
}

}  // namespace

std::string PatchListPath(const std::string& generation) {
  return absl::StrCat(generation, "/", kPatchListFile);
}

absl::StatusOr<Damage> ReadPatchList(leveldb::Env* files, const std::string& generation,
                                     const std::optional<std::string>& count) {
  ASSIGN_OR_RETURN(PatchListCopies copies, ReadPatchListCopies(files, generation));
  Damage list = std::move(copies.list);
  if (list.size() < PatchesIn(count)) {
    return absl::DataLossError(absl::StrCat("the store has lost ", PatchListPath(generation)));
  }
  list.erase(list.begin(), list.begin() + static_cast<ptrdiff_t>(PatchesIn(count)));
  return list;
}

std::string AddToPatchCount(const std::optional<std::string>& count, const Damage& added) {
  std::string sum;
  AppendFixed64(PatchesIn(count) + added.size(), &sum);
  return sum;
}

absl::Status ExtendPatchList(leveldb::Env* files, const std::string& generation,
                             const Damage& added) {
  ASSIGN_OR_RETURN(const Damage list, ReadPatchList(files, generation, std::nullopt));
  return WritePatchListCopies(files, generation, EncodeDamage(list) + EncodeDamage(added));
}

absl::Status RestorePatchList(leveldb::Env* files, const std::string& generation) {
  ASSIGN_OR_RETURN(const PatchListCopies copies, ReadPatchListCopies(files, generation));
  if (copies.agree) return absl::OkStatus();
  return WritePatchListCopies(files, generation, EncodeDamage(copies.list));
}

}  // namespace storage

#include "storage/store/guards/patch_list.h"

#include <cstddef>
#include <cstdint>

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

uint64_t PatchesIn(const std::optional<std::string>& count) {
  return count ? Decoder(*count).TakeFixed64() : 0;
}

}  // namespace

std::string PatchListPath(const std::string& generation) {
  return absl::StrCat(generation, "/", kPatchListFile);
}

absl::StatusOr<Damage> ReadPatchList(leveldb::Env* files, const std::string& generation,
                                     const std::optional<std::string>& count) {
  const std::string path = PatchListPath(generation);
  Damage list;
  if (FileExists(files, path)) {
    std::string sealed;
    RETURN_IF_ERROR(FromRead(ReadWholeFile(files, path, &sealed), path));
    const absl::StatusOr<absl::string_view> bytes = Unseal(kPatchListFile, sealed);
    if (!bytes.ok()) return absl::DataLossError(absl::StrCat("the store is damaged: ", path));
    ASSIGN_OR_RETURN(list, DecodeDamage(*bytes));
  }
  if (list.size() < PatchesIn(count)) {
    return absl::DataLossError(absl::StrCat("the store has lost ", path));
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
  std::string bytes = EncodeDamage(list) + EncodeDamage(added);
  Seal(kPatchListFile, &bytes);
  return WriteWholeFile(files, generation, kPatchListFile, bytes);
}

}  // namespace storage

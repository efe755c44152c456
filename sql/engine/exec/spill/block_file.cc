#include "sql/engine/exec/spill/block_file.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace sql {

namespace {

absl::Status TemporaryFileError(absl::string_view action, const absl::Status& cause) {
  if (cause.ok()) return cause;
  const char* state = "58030";
  if (absl::IsResourceExhausted(cause)) state = "53100";
  if (absl::IsUnavailable(cause)) state = "53000";
  return SqlError(state, absl::StrCat("could not ", action, " temporary file: ", cause.message()));
}

}  // namespace

absl::StatusOr<uint64_t> BlockFile::Write(absl::string_view bytes) {
  if (file_ == nullptr) {
    absl::StatusOr<std::unique_ptr<runtime::ScratchFile>> file = space_.Create();
    if (!file.ok()) return TemporaryFileError("create", file.status());
    file_ = *std::move(file);
  }
  if (free_.empty()) free_.push_back(blocks_++);
  const uint64_t block = free_.back();
  RETURN_IF_ERROR(TemporaryFileError("write to", file_->Write(block * kBlockBytes, bytes)));
  free_.pop_back();
  return block;
}

absl::Status BlockFile::Read(uint64_t block, absl::Span<char> bytes) {
  return TemporaryFileError("read from", file_->Read(block * kBlockBytes, bytes));
}

}  // namespace sql

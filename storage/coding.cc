#include "storage/coding.h"

#include "absl/strings/str_cat.h"

namespace storage {

uint32_t Decoder::TakeFixed32() {
  const absl::string_view bytes = TakeRaw(4);
  return bytes.empty() ? 0 : ReadFixed32(bytes.data());
}

uint64_t Decoder::TakeFixed64() {
  const uint64_t low = TakeFixed32();
  return uint64_t{TakeFixed32()} << 32 | low;
}

absl::Status Decoder::Finish(absl::string_view what) const {
  if (!failed_ && rest_.empty()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(what, " does not decode"));
}

}  // namespace storage

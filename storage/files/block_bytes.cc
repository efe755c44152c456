#include "storage/files/block_bytes.h"

#include <zstd.h>

#include <algorithm>
#include <memory>

#include "runtime/base/check.h"
#include "storage/files/file_limits.h"

namespace storage {
namespace {

constexpr size_t kCompressedPageBytesMin = 256;
// Compressing shorter strings saves a few bytes a row, and makes their scan much slower.
constexpr size_t kCompressedStringBytesMin = 16;
constexpr int kPageCompressionLevel = 1;

// Each thread keeps its contexts, because making one costs more than a page does.
ZSTD_CCtx* PageCompressor() {
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(),
                                                                                  &ZSTD_freeCCtx);
  CHECK(context != nullptr) << "out of memory";
  return context.get();
}

ZSTD_DCtx* PageDecompressor() {
  thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(),
                                                                                  &ZSTD_freeDCtx);
  CHECK(context != nullptr) << "out of memory";
  return context.get();
}

}  // namespace

absl::Status MalformedBlock() { return absl::DataLossError("a block of a row file is malformed"); }

void BlockBytes::AppendPage(absl::string_view plain, size_t strings) {
  const size_t offset = body.size();
  size_t stored = plain.size();
  if (plain.size() >= std::max(kCompressedPageBytesMin, strings * kCompressedStringBytesMin)) {
    body.resize(offset + ZSTD_compressBound(plain.size()));
    const size_t size = ZSTD_compressCCtx(PageCompressor(), &body[offset], body.size() - offset,
                                          plain.data(), plain.size(), kPageCompressionLevel);
    // A smaller gain is not worth the time of each reader.
    if (ZSTD_isError(size) == 0 && size <= plain.size() - (plain.size() / 4)) stored = size;
  }
  if (stored < plain.size()) {
    body.resize(offset + stored);
  } else {
    body.resize(offset);
    body.append(plain.data(), plain.size());
  }
  AppendVarint(plain.size(), &head);
  AppendVarint(stored, &head);
}

size_t HeadReader::TakeCount(size_t min, size_t max) {
  const uint64_t count = TakeVarint();
  Require(count >= min && count <= max);
  return ok() ? count : min;
}

uint32_t HeadReader::TakeFromBody(size_t bytes) {
  const auto offset = static_cast<uint32_t>(body_bytes_);
  Require(bytes <= kBlockPartBytesMax - body_bytes_);
  if (ok()) body_bytes_ += bytes;
  return offset;
}

uint32_t HeadReader::TakePage(uint32_t start) {
  const auto plain = static_cast<uint32_t>(TakeCount(0, kBlockRowBytesMax - plain_bytes_));
  const auto stored = static_cast<uint32_t>(TakeCount(0, plain));
  plain_bytes_ += plain;
  pages_.push_back({TakeFromBody(stored), stored, start, plain});
  return plain;
}

BlockBody::BlockBody(std::string bytes, absl::Span<const StringPage> pages)
    : bytes_(std::move(bytes)), pages_(pages), plain_(pages.size()) {
  bytes_.append(kPadding, '\0');
  for (size_t i = 0; i < pages_.size(); ++i) {
    if (!pages_[i].compressed())
      plain_[i].store(data() + pages_[i].offset, std::memory_order_relaxed);
  }
}

BlockBody::~BlockBody() {
  for (size_t i = 0; i < pages_.size(); ++i) {
    if (pages_[i].compressed()) delete[] plain_[i].load(std::memory_order_acquire);
  }
}

const char* BlockBody::Unpack(size_t number) const {
  const StringPage& packed = pages_[number];
  const char* const frame = data() + packed.offset;
  // The library would also accept the formats of its own old releases.
  if (ReadFixed32(frame) != ZSTD_MAGICNUMBER) return nullptr;
  auto plain = std::make_unique_for_overwrite<char[]>(packed.plain_bytes);
  const size_t size = ZSTD_decompressDCtx(PageDecompressor(), plain.get(), packed.plain_bytes,
                                          frame, packed.stored_bytes);
  if (size != packed.plain_bytes) return nullptr;
  const char* other = nullptr;  // Another thread may have unpacked the page meanwhile.
  if (!plain_[number].compare_exchange_strong(other, plain.get())) return other;
  return plain.release();
}

size_t BlockBody::CountUnpacked() const {
  size_t count = 0;
  for (size_t i = 0; i < pages_.size(); ++i) {
    if (pages_[i].compressed() && plain_[i].load(std::memory_order_relaxed) != nullptr) ++count;
  }
  return count;
}

size_t BlockBody::MemoryBytes() const {
  size_t bytes = bytes_.capacity() + (plain_.size() * sizeof(void*));
  for (const StringPage& packed : pages_) bytes += packed.compressed() ? packed.plain_bytes : 0;
  return bytes;
}

}  // namespace storage

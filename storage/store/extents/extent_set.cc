#include "storage/store/extents/extent_set.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/files/row_file.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

bool StartsEarlier(const std::shared_ptr<const Extent>& a, const std::shared_ptr<const Extent>& b) {
  return std::tie(a->keys.start, a->file->number) < std::tie(b->keys.start, b->file->number);
}

bool IsBeforeEnd(const Key& key, const KeyRange& range) {
  return range.end.empty() || key < range.end;
}

bool IsCutBy(const Extent& extent, const FileCut& cut) {
  return cut.file.value_or(extent.file->number) == extent.file->number && !cut.keys.empty() &&
         cut.keys.start < extent.keys.end && IsBeforeEnd(extent.keys.start, cut.keys);
}

// Appends what the cuts from `cut` on leave of an extent. Returns whether they take anything.
bool AppendUncut(const std::shared_ptr<const Extent>& extent,
                 std::vector<FileCut>::const_iterator cut, std::vector<FileCut>::const_iterator end,
                 Extents* left) {
  while (cut != end && !IsCutBy(*extent, *cut)) ++cut;
  if (cut == end) {
    left->push_back(extent);
    return false;
  }
  const auto keep = [&](const Key& start, const Key& until) {
    AppendUncut(std::make_shared<Extent>(extent->file, KeyRange{start, until}), cut + 1, end, left);
  };
  if (extent->keys.start < cut->keys.start) keep(extent->keys.start, cut->keys.start);
  if (!cut->keys.end.empty() && cut->keys.end < extent->keys.end) {
    keep(cut->keys.end, extent->keys.end);
  }
  return true;
}

// It begins the record of a file of format 2. Any other begins with its number, which is not 0.
constexpr char kPagedFileMark = 0;

void AppendKeyRange(const KeyRange& range, std::string* bytes) {
  AppendBytes(range.start, bytes);
  AppendBytes(range.end, bytes);
}

KeyRange TakeKeyRange(Decoder* decoder) {
  return {Key(decoder->TakeBytes()), Key(decoder->TakeBytes())};
}

}  // namespace

StoredFile DescribeFile(const RowFile& file, runtime::Timestamp adopted) {
  const std::vector<BlockEntry>& blocks = file.blocks();
  StoredFile stored{.bytes = file.bytes(),
                    .checksum = file.checksum(),
                    .adopted = adopted,
                    .oldest = runtime::Timestamp::Max(),
                    .newest = runtime::Timestamp::Min(),
                    .keys = {Key(blocks.front().first_key), KeyAfter(blocks.back().last_key)},
                    .form = file.form()};
  for (const BlockEntry& block : blocks) {
    stored.oldest = std::min(stored.oldest, block.oldest);
    stored.newest = std::max(stored.newest, block.newest);
    stored.rows += block.rows;
    stored.row_bytes += block.row_bytes;
  }
  return stored;
}

Extent::Extent(std::shared_ptr<const StoredFile> its_file, KeyRange its_keys)
    : file(std::move(its_file)), keys(std::move(its_keys)), stored(StoredData(keys)) {}

KeyRange Extent::Within(const KeyRange& range) const {
  return {std::max(keys.start, range.start), IsBeforeEnd(keys.end, range) ? keys.end : range.end};
}

ExtentSet::ExtentSet(Extents extents) { Place(std::move(extents)); }

void ExtentSet::Place(Extents extents) {
  std::ranges::sort(extents, StartsEarlier);
  for (const std::shared_ptr<const Extent>& extent : extents) {
    const auto adds = [&extent](ExtentLayer& layer) { return layer.Add(extent); };
    if (std::ranges::none_of(layers_, adds)) layers_.emplace_back().Add(extent);
  }
  std::erase_if(layers_, [](const ExtentLayer& layer) { return layer.empty(); });
}

Extents ExtentSet::Overlapping(const KeyRange& range) const {
  Extents found;
  for (const ExtentLayer& layer : layers_) layer.AppendOverlapping(range, &found);
  if (layers_.size() > 1) std::ranges::sort(found, StartsEarlier);
  return found;
}

Cover ExtentSet::CoverAt(const KeyRange& range) const {
  Cover cover{range, {}};
  for (const ExtentLayer& layer : layers_) {
    const Extent* const next = layer.FirstAfter(range.start);
    if (next == nullptr) continue;
    const bool has_start = next->keys.start <= range.start;
    if (has_start) layer.AppendOverlapping(next->keys, &cover.extents);
    const Key& edge = has_start ? next->keys.end : next->keys.start;
    if (IsBeforeEnd(edge, cover.keys)) cover.keys.end = edge;
  }
  return cover;
}

size_t ExtentSet::OverlapIn(KeyRange range) const {
  size_t most = 0;
  while (!range.empty()) {
    Cover cover = CoverAt(range);
    most = std::max(most, cover.extents.size());
    if (cover.keys.end.empty()) break;
    range.start = std::move(cover.keys.end);
  }
  return most;
}

ExtentSet ExtentSet::Edited(const FileEdit& edit, std::map<uint64_t, Changed>* changed) const {
  ExtentSet edited = *this;
  // The extents of other files among the cut keys are placed again too, so that layers empty.
  Extents taken;
  for (const FileCut& cut : edit.cuts) {
    for (ExtentLayer& layer : edited.layers_) layer.Take(cut.keys, &taken);
  }
  Extents left;
  for (const std::shared_ptr<const Extent>& extent : taken) {
    if (AppendUncut(extent, edit.cuts.begin(), edit.cuts.end(), &left)) {
      changed->emplace(extent->file->number, Changed{extent->file});
    }
  }
  for (const std::shared_ptr<const StoredFile>& file : edit.added) {
    left.push_back(std::make_shared<Extent>(file, file->keys));
    changed->emplace(file->number, Changed{file});
  }
  edited.Place(std::move(left));
  for (auto& [number, one] : *changed) {
    for (const std::shared_ptr<const Extent>& extent : edited.Overlapping(one.file->keys)) {
      if (extent->file->number == number) one.extents.push_back(extent->keys);
    }
  }
  return edited;
}

std::string EncodeFileRecord(const StoredFile& file, const std::vector<KeyRange>& extents) {
  std::string bytes;
  if (file.form.format == FileFormat::kPages) {
    bytes.push_back(kPagedFileMark);
    AppendFixed64(static_cast<uint64_t>(file.form.replaced.nanoseconds()), &bytes);
  }
  for (const uint64_t number : {file.number, file.bytes, file.rows, file.row_bytes}) {
    AppendVarint(number, &bytes);
  }
  AppendFixed32(file.checksum, &bytes);
  for (const runtime::Timestamp timestamp : {file.adopted, file.oldest, file.newest}) {
    AppendFixed64(static_cast<uint64_t>(timestamp.nanoseconds()), &bytes);
  }
  AppendKeyRange(file.keys, &bytes);
  for (const KeyRange& keys : extents) AppendKeyRange(keys, &bytes);
  return bytes;
}

absl::StatusOr<Extents> DecodeFileRecord(absl::string_view bytes, uint64_t cache_id) {
  Decoder decoder(bytes);
  const auto file = std::make_shared<StoredFile>(StoredFile{.cache_id = cache_id});
  if (!bytes.empty() && bytes.front() == kPagedFileMark) {
    decoder.TakeByte();
    file->form = {FileFormat::kPages,
                  runtime::Timestamp(static_cast<int64_t>(decoder.TakeFixed64()))};
  }
  for (uint64_t* number : {&file->number, &file->bytes, &file->rows, &file->row_bytes}) {
    *number = decoder.TakeVarint();
  }
  file->checksum = decoder.TakeFixed32();
  for (runtime::Timestamp* timestamp : {&file->adopted, &file->oldest, &file->newest}) {
    *timestamp = runtime::Timestamp(static_cast<int64_t>(decoder.TakeFixed64()));
  }
  file->keys = TakeKeyRange(&decoder);
  Extents extents;
  do {
    KeyRange keys = TakeKeyRange(&decoder);
    const bool follows = extents.empty() || extents.back()->keys.end <= keys.start;
    if (keys.empty() || keys.end.empty() || !file->keys.Contains(keys) || !follows) {
      return absl::DataLossError("the record of a row file has an extent out of its place");
    }
    extents.push_back(std::make_shared<Extent>(file, std::move(keys)));
  } while (!decoder.at_end());
  RETURN_IF_ERROR(decoder.Finish("the record of a row file"));
  return extents;
}

}  // namespace storage

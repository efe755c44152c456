// ExtentSet: which keys of which row files belong to a store, at one moment.
//
// An extent is a range of keys in one file. The file's rows in that range are versions like those
// in LevelDB. Reads ignore a file's rows outside its extents. One version may be stored in several
// files, and in LevelDB too.
//
// Cost:        a lookup takes one search for each layer. There are about as many layers as extents
//              overlap at the worst key. An edit takes logarithmic time for each extent among the
//              keys of the files that it changes.
// Concurrency: immutable, and shared between threads.
// Format:      docs/formats.md, "Store".
#ifndef STORAGE_STORE_EXTENTS_EXTENT_SET_H_
#define STORAGE_STORE_EXTENTS_EXTENT_SET_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/files/file_form.h"
#include "storage/key_range.h"
#include "storage/store/extents/extent_layer.h"
#include "storage/store/extents/file_edit.h"

namespace storage {

// What the store knows of a row file without opening it.
struct StoredFile {
  uint64_t number = 0;
  uint64_t bytes = 0;
  uint32_t checksum = 0;
  runtime::Timestamp adopted = {};
  runtime::Timestamp oldest = {};
  runtime::Timestamp newest = {};
  uint64_t rows = 0;
  uint64_t row_bytes = 0;
  KeyRange keys = {};  // From its first key through its last.
  FileForm form = {};
  uint64_t cache_id = 0;  // It is not stored.
};
// Describes a file that has at least one row. Its number stays 0.
StoredFile DescribeFile(const RowFile& file, runtime::Timestamp adopted);

struct Extent {
  Extent(std::shared_ptr<const StoredFile> its_file, KeyRange its_keys);

  bool is_whole() const { return keys == file->keys; }
  // Its keys that also lie in `range`.
  KeyRange Within(const KeyRange& range) const;

  std::shared_ptr<const StoredFile> file;
  KeyRange keys;    // It is neither empty nor endless.
  KeyRange stored;  // StoredData(keys).
};

// A range of keys, all of which lie in the same extents.
struct Cover {
  KeyRange keys;
  Extents extents;
};

class ExtentSet {
 public:
  ExtentSet() = default;
  explicit ExtentSet(Extents extents);

  bool empty() const { return layers_.empty(); }
  // The extents by their starts.
  Extents all() const { return Overlapping({}); }
  // None is empty. Their order says nothing about the age of their files.
  const std::vector<ExtentLayer>& layers() const { return layers_; }

  // The extents that have keys in `range`, by their starts.
  Extents Overlapping(const KeyRange& range) const;
  // The longest cover that begins where `range` does, and lies within it.
  Cover CoverAt(const KeyRange& range) const;
  // The largest number of extents in which one key of `range` lies.
  size_t OverlapIn(KeyRange range) const;

  // A file whose extents have changed, and those that it has now.
  struct Changed {
    std::shared_ptr<const StoredFile> file;
    std::vector<KeyRange> extents = {};
  };
  // Returns the set after the edit, and lists the changed files by their numbers.
  ExtentSet Edited(const FileEdit& edit, std::map<uint64_t, Changed>* changed) const;

 private:
  // Puts each extent into the first layer that has room for it.
  void Place(Extents extents);

  std::vector<ExtentLayer> layers_;
};

// The record of a file in LevelDB. Decoding gives the file this id in the cache.
std::string EncodeFileRecord(const StoredFile& file, const std::vector<KeyRange>& extents);
absl::StatusOr<Extents> DecodeFileRecord(absl::string_view bytes, uint64_t cache_id);

}  // namespace storage

#endif  // STORAGE_STORE_EXTENTS_EXTENT_SET_H_

// BlockWriter: takes the head and the lists of a block, and lays out its body.
//
// In format 2, lists are joined into bundles, and a page has the same rows of each list in its
// bundle. A lookup reads one page of each bundle, and a scan of a column reads one bundle. So the
// columns of a section make a few bundles of similar width, and long strings stay among themselves.
//
// Owner:       a BlockBuilder, for one block.
#ifndef STORAGE_FILES_BLOCK_WRITER_H_
#define STORAGE_FILES_BLOCK_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "storage/files/block_bytes.h"
#include "storage/files/file_form.h"
#include "storage/files/string_list.h"

namespace storage {

class BlockWriter {
 public:
  // How the lists of a group are read.
  enum class Use : uint8_t {
    kKeys,    // A lookup searches them.
    kValues,  // A lookup reads the same element of all such groups that are equally long.
    kWhole,   // Any element may be needed, as in a dictionary.
  };

  explicit BlockWriter(FileFormat format) : format_(format) {}

  FileFormat format() const { return format_; }
  std::string* head() { return &block_.head; }

  // The lists that follow have `count` elements each, and share their pages.
  void BeginGroup(Use use, size_t count);
  // `packed` has `bits` bits for each element.
  void AddIntegers(size_t bits, std::string packed);
  void AddStrings(StringList strings);

  // Returns the block without its checksums. Call it once, at the end.
  BlockBytes Finish();

 private:
  struct List {
    size_t bits = 0;  // It is 0 for strings.
    std::string packed = {};
    StringList strings = {};
    size_t group = 0;
  };
  struct Group {
    Use use = Use::kValues;
    size_t count = 0;
    size_t bytes = 0;
    size_t lists = 0;
    bool has_long_strings = false;
    size_t bundle = 0;
  };
  struct Bundle {
    Group all;  // Its first group, with the size of all of them.
    bool is_one_page = false;
    std::vector<const List*> lists = {};
  };

  void AddList(List list, size_t bytes);
  // Returns the size at which a bundle of such groups is full.
  size_t BytesOfBundle(const Group& group) const;
  std::vector<Bundle> MakeBundles();
  void AppendBundle(const Bundle& bundle, std::string* table);

  const FileFormat format_;
  BlockBytes block_;
  std::vector<Group> groups_;
  std::vector<List> lists_;
};

}  // namespace storage

#endif  // STORAGE_FILES_BLOCK_WRITER_H_

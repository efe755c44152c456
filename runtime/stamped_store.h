// StampedStore: an ObjectStore whose listings also show whether a file has changed.
//
// Errors and concurrency are those of ObjectStore.
#ifndef RUNTIME_STAMPED_STORE_H_
#define RUNTIME_STAMPED_STORE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/object_store.h"

namespace runtime {

struct ListedFile {
  std::string name;
  std::optional<uint64_t> bytes = {};  // Some stores do not list sizes.
  // The stamp is a text that changes whenever the file is written, such as its time or its ETag.
  // It may also change for other reasons. It is empty if the store lists no such thing.
  std::string stamp = {};
};

class StampedStore : public ObjectStore {
 public:
  // Returns the entries that List() names, in any order.
  virtual absl::StatusOr<std::vector<ListedFile>> ListFiles(const std::string& folder) = 0;

  absl::StatusOr<std::vector<std::string>> List(const std::string& folder) final {
    absl::StatusOr<std::vector<ListedFile>> files = ListFiles(folder);
    if (!files.ok()) return files.status();
    std::vector<std::string> names;
    names.reserve(files->size());
    for (ListedFile& file : *files) names.push_back(std::move(file.name));
    return names;
  }
};

}  // namespace runtime

#endif  // RUNTIME_STAMPED_STORE_H_

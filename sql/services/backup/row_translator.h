// RowTranslator: turns the stored rows of one span of a backup into those of the restored objects.
//
// Most rows only get another table id at the start of their key. Ids also stand inside the keys of
// interleaved rows, inverted indexes and counters, and in values such as those of regclass.
#ifndef SQL_SERVICES_BACKUP_ROW_TRANSLATOR_H_
#define SQL_SERVICES_BACKUP_ROW_TRANSLATOR_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/rows/inverted_codec.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/services/backup/renumbering.h"

namespace sql::backup {

class RowTranslator {
 public:
  // `objects` has the restored objects with keys in the span, as the backup defines them.
  RowTranslator(ObjectSet objects, Renumbering ids);

  // Returns false for a row that no restored object needs, such as an entry of an index that was
  // dropped or was still being built.
  absl::StatusOr<bool> Translate(StoredRow* row) const;

 private:
  // The keys with one prefix.
  struct Part {
    storage::Key new_prefix;
    const Table* table = nullptr;  // Null unless they belong to an index.
    bool primary = false;
    bool large_object_heads = false;
    std::optional<InvertedCodec> inverted = {};
    std::shared_ptr<const IndexCodec> recoder = {};  // Set if its values hold OIDs.
  };
  using Parts = std::map<storage::Key, Part, std::less<>>;

  void AddTable(const Table& table);
  // Returns null if `key` starts with no known prefix.
  const Parts::value_type* FindPart(absl::string_view key) const;
  // Translates the end of a key, from `start`. Returns the part that owns it, or null.
  absl::StatusOr<const Part*> TranslateKey(size_t start, storage::Key* key) const;
  absl::Status TranslateHead(std::string* value) const;

  const Catalog catalog_;
  const Renumbering ids_;
  Parts parts_;
  bool recodes_ = false;
};

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_ROW_TRANSLATOR_H_

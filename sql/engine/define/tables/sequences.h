// Sequences, including those of serial and identity columns.
#ifndef SQL_ENGINE_DEFINE_TABLES_SEQUENCES_H_
#define SQL_ENGINE_DEFINE_TABLES_SEQUENCES_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

inline Column::Identity IdentityKind(bool always) {
  return always ? Column::Identity::kAlways : Column::Identity::kByDefault;
}
absl::Status CheckIdentityType(const Type& type);
// Whether the options ask for something that only a sequence provides.
bool HasOptions(const syntax::SequenceOptions& options);

// Creates the sequence of a serial or identity column, and makes it the column's default.
absl::StatusOr<Table*> AddOwnedSequence(const syntax::SequenceOptions& options, const Table& table,
                                        Column* column, Editor* editor);
// Stores the counter of a new sequence with the table that owns it, if any (SQ-AHEAD).
void PlaceCounter(TableId sequence, Editor* editor);
std::vector<const Table*> SequencesOwnedBy(const Editor& editor, TableId table);
// Returns null for an identity column with spread ids.
const Table* FindIdentitySequence(const Editor& editor, const Table& table, const Column& column);

// Makes `value` the next value of the sequence.
void Restart(const Editor& editor, int64_t value, SequenceDefinition* sequence);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_SEQUENCES_H_

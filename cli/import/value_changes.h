// ValueChanges: compares each cell of a column with the value that the table will hold.
//
// It does not know why a value changes, so no conversion can escape it.
// Guarantees:  every character that some value loses occurs in an example, and so does every word
//              that becomes NULL. Letters count as one character, and so do digits.
#ifndef CLI_IMPORT_VALUE_CHANGES_H_
#define CLI_IMPORT_VALUE_CHANGES_H_

#include <bitset>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/import/import_column.h"
#include "cli/import/sheet.h"

namespace cli {

struct ColumnNote {
  std::string kind;  // Notes of one kind are shown as one.
  std::string column;
  std::string sentence;
};

class ValueChanges {
 public:
  explicit ValueChanges(const ImportColumn* column) : column_(column) {}

  // Fails if the column cannot hold the row's value whole.
  absl::Status Add(const SheetRow& row);
  // Appends a sentence for each example, with its line and the value before and after.
  void Describe(std::vector<ColumnNote>* notes) const;

 private:
  struct Example {
    Witness before;
    std::string after;
  };
  struct NullWord {
    size_t line = 0;
    size_t count = 0;
  };

  const ImportColumn* column_;
  size_t changed_ = 0;
  std::bitset<256> shown_;  // The characters of the examples.
  std::vector<Example> examples_;
  std::map<std::string, NullWord> null_words_;
};

}  // namespace cli

#endif  // CLI_IMPORT_VALUE_CHANGES_H_

// TableBody: the records below the header of a delimited file, and which of them are data.
//
// Guarantees:  every record that is not data is named or counted in a note. A total, a footnote
//              or a record that has all its fields is skipped only if the user says so.
#ifndef CLI_IMPORT_TABLE_BODY_H_
#define CLI_IMPORT_TABLE_BODY_H_

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "cli/import/record_reader.h"
#include "cli/import/sheet.h"
#include "cli/import/table_sample.h"
#include "cli/import/totals.h"

namespace cli {

using BodyLines = std::vector<TotalFinder::Line>;

// Gives each of a few lines a sentence. Many lines share one.
void NoteLines(const BodyLines& lines, absl::string_view predicate,
               std::vector<std::string>* notes);

struct TableBody {
  RecordReader start;
  LayoutOptions options;
  std::vector<std::string> headings = {};
  size_t width = 0;             // The number of fields that each record must have.
  bool after_comments = false;  // Whether the file has comments above the header.
  std::set<size_t> skipped_lines = {};

  // Reads all records, and adds the totals, comments and footnotes to `skipped_lines`.
  absl::Status FindOtherRows(const TableSample& sample, std::vector<std::string>* notes);
  // Skips the lines, which look like `what`, unless the user keeps them. Asks about each doubtful
  // one, and fails if nobody can be asked.
  absl::Status Skip(const BodyLines& lines, absl::string_view what,
                    std::vector<std::string>* notes);
  absl::Status ForEachRow(const RowVisitor& visit) const;
};

}  // namespace cli

#endif  // CLI_IMPORT_TABLE_BODY_H_

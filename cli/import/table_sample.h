// TableSample: the first records of a delimited file, as one separator splits them.
//
// It finds the form of each column's values, such as number or date. The header is the row above
// the data that has text where the data has other forms.
#ifndef CLI_IMPORT_TABLE_SAMPLE_H_
#define CLI_IMPORT_TABLE_SAMPLE_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "cli/import/notations.h"
#include "cli/import/sheet.h"

namespace cli {

// Whether the row starts with "# " or "##".
bool StartsLikeComment(const SheetRow& row);

class TableSample {
 public:
  // `options` must have a separator. Empty and malformed records are left out.
  TableSample(absl::string_view text, const LayoutOptions& options, size_t first_line);

  const std::vector<SheetRow>& rows() const { return rows_; }
  // The most frequent number of fields among records with several, and how many records have it.
  size_t width() const { return width_; }
  size_t agreeing() const { return agreeing_; }

  // Counts the cells in columns of numbers, dates, booleans or codes by whether they have that
  // form. Missing values count for neither side.
  struct Likeness {
    size_t alike = 0;
    size_t unlike = 0;
  };
  Likeness LikenessOf(const SheetRow& row) const;
  bool HasYearsAsHeadings(const SheetRow& row) const;

  // Returns the index of the first row that is not a title or a comment.
  size_t FindHeader() const;
  // Fails if a heading has the form of data. A weaker suspicion adds a sentence to `notes`.
  absl::Status CheckHeader(size_t header, std::vector<std::string>* notes) const;
  // Whether row `index` stands directly above the data, and has the units of its columns.
  bool IsUnits(size_t index) const;
  // Whether the rows below the first have the types of a table with a header of its own.
  bool HasHeaderBelowFirstRow() const;

 private:
  void MeasureRows();
  ValueForm FormOfColumn(size_t column) const;
  bool IsFull(const SheetRow& row) const;
  bool NamesTypedColumns(const SheetRow& row) const;
  bool HasGap(size_t from, size_t to) const;
  bool IsSparseTitle(size_t index) const;
  bool IsAboveHeader(size_t index) const;

  std::vector<SheetRow> rows_;
  size_t width_ = 1;
  size_t agreeing_ = 0;
  size_t usual_filled_ = 1;  // The median number of cells that have a value.
  size_t spacing_ = 1;       // The least distance between the lines of two rows.
  std::vector<ValueForm> forms_;
  size_t typed_columns_ = 0;          // The number of columns whose form is not kText.
  std::optional<size_t> first_data_;  // The first row that has the forms of the typed columns.
};

}  // namespace cli

#endif  // CLI_IMPORT_TABLE_SAMPLE_H_

// TotalFinder: finds the rows of a table that are sums of other rows.
//
// A total has a number that is the sum of the rows above it, back to the start or to an earlier
// total. Since 10, 20, 30 can be chance, it needs one more sign: a word such as "Total", a missing
// label, or the last place in the table and too many digits for chance. Even then it may be data,
// so the user decides. A row with only the sum or only the word is reported, and stays.
#ifndef CLI_IMPORT_TOTALS_H_
#define CLI_IMPORT_TOTALS_H_

#include <array>
#include <cstddef>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "cli/import/sheet.h"

namespace cli {

class TotalFinder {
 public:
  explicit TotalFinder(size_t width);

  // Takes the rows in order, each with its text in the file, which must outlive the finder. Returns
  // whether the row looks like a total.
  bool Add(const SheetRow& row, absl::string_view text);

  struct Line {
    size_t number = 0;
    absl::string_view text = {};
    bool doubtful = true;  // It may well be data, so the user must decide.
  };
  struct Findings {
    std::vector<Line> totals;
    std::vector<Line> only_sum;
    std::vector<Line> only_word;
  };
  Findings Finish();

 private:
  struct Amount {
    double value = 0;
    int last_place = 0;  // The power of ten of the last digit: -2 for 3.50.
    int digits = 0;      // Zeros at either end do not count.
  };
  struct Sum {
    double value = 0;
    size_t terms = 0;    // The number of values.
    size_t nonzero = 0;  // The number of values other than zero.
  };
  // Decimal marks are not known yet, so each column is read with a point and with a comma.
  using Sums = std::vector<std::array<Sum, 2>>;
  struct Candidate {
    Line line;
    std::vector<std::array<std::optional<Amount>, 2>> amounts = {};
    size_t labels = 0;  // The number of cells with text or a date.
    size_t first_label = 0;
    bool total_word = false;
    bool only_total_word = false;  // A cell has such a word and nothing else.
    bool mean_word = false;
    bool unlabelled = false;  // It has only numbers, and lacks the label before them.
    bool dated = false;       // A label has digits, as a date or a code has.
  };
  // How a row's numbers compare with the sums of some rows.
  struct Match {
    size_t equal = 0;
    size_t different = 0;
    size_t terms = 0;
    int digits = 0;

    bool is_exact() const { return equal > 0 && different == 0 && terms > 1; }
    bool is_beyond_chance() const { return is_exact() && digits >= (terms > 2 ? 3 : 4); }
  };

  static void ReadLabel(absl::string_view cell, Candidate* row);
  Candidate Examine(const SheetRow& row, absl::string_view text) const;
  Match Compare(const Candidate& row, const Sums& start) const;
  bool Confirms(const Candidate& row, const Match& match) const;
  bool EndsGroup(const Candidate& row);

  Sums sums_;                   // The sums of all rows of data so far.
  std::vector<Sums> starts_;    // The values of `sums_` at the start of each open group.
  std::vector<bool> has_gaps_;  // Whether a column has had an empty cell.
  std::optional<Candidate> first_;
  Sums after_first_;
  std::optional<Candidate> last_;  // The latest row, unless it is a total.
  Match last_match_;
  Findings findings_;
};

}  // namespace cli

#endif  // CLI_IMPORT_TOTALS_H_

#include "cli/import/table_body.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/import/notations.h"
#include "cli/import/text_file.h"
#include "cli/import/totals.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

bool CouldBeRow(const TableBody& body, const SheetRow& row) {
  return (row.cells.size() >= body.width || body.options.short_rows) &&
         row.filled() <= body.headings.size();
}

bool RepeatsHeader(const TableBody& body, const SheetRow& row) {
  return body.width > 1 && std::ranges::equal(row.cells, body.headings, {}, &Cell::text);
}

// A value may start with # too, so the row must also differ from the data.
bool IsCommentRow(const TableBody& body, const TableSample& sample, const SheetRow& row) {
  if (!StartsLikeComment(row)) {
    return row.cells.size() == 1 && body.width > 1 && !body.options.short_rows &&
           !row.cells[0].quoted && row.cells[0].text.starts_with('#');
  }
  const TableSample::Likeness likeness = sample.LikenessOf(row);
  if (row.cells.size() == body.width && likeness.alike > 0) return false;
  return body.after_comments || row.cells.size() != body.width || likeness.unlike > 0;
}

// Whether the text reads like "Source: ...", "* estimated", "1) ...", a rule or a sentence.
bool ReadsLikeFootnote(absl::string_view text) {
  if (absl::StartsWith(text, "```") || std::ranges::none_of(text, absl::ascii_isalnum))
    return std::ranges::all_of(text, absl::ascii_isascii);
  const absl::string_view mark = text.substr(0, text.find(' '));
  return absl::StrContains(text, ": ") || absl::EndsWith(text, ":") || text[0] == '*' ||
         absl::StartsWith(text, "©") || std::ranges::count(text, ' ') >= 4 ||
         (mark.size() <= 4 && mark != text &&
          (absl::EndsWith(mark, ")") || absl::EndsWith(mark, "]"))) ||
         (text[0] == '(' && text.back() == ')');
}

// Collects the rows at the end of a table that are text about it.
class FootnoteFinder {
 public:
  FootnoteFinder(const TableSample* sample, size_t width) : sample_(*sample), width_(width) {}

  // Says that an empty row or a total has come, which may end the table.
  void AddBreak() { after_break_ = true; }

  // Returns true if the row is a footnote, provided that no data follows it.
  bool Add(const SheetRow& row, absl::string_view text) {
    const bool after_break = std::exchange(after_break_, false);
    // Breaks say nothing in a file that has one after most rows.
    if (IsFootnote(row, after_break && 2 * breaks_ < rows_)) {
      lines_.push_back({row.line, text, /*doubtful=*/row.cells[0].text != "```"});
      return true;
    }
    lines_.clear();
    prose_ = 0;
    breaks_ += after_break && rows_ > 0 ? 1 : 0;
    ++rows_;
    return false;
  }

  // Many short texts are more likely rows with one value.
  BodyLines Finish() const { return lines_.size() <= 5 + (4 * prose_) ? lines_ : BodyLines(); }

 private:
  bool IsFootnote(const SheetRow& row, bool after_break) {
    const std::string& first = row.cells[0].text;
    const bool alone = row.filled() == 1;
    if (width_ == 1) return first == "```";
    if (rows_ == 0 || first.empty()) return false;
    const bool prose = ReadsLikeFootnote(first);
    if (!alone && !prose && lines_.empty()) return false;
    if (FormOfValue(first) > ValueForm::kText && (alone || !prose)) return false;
    const TableSample::Likeness likeness = sample_.LikenessOf(row);
    const bool apart = after_break || !lines_.empty();
    // In a row that has all its fields, a long text may well be the only value.
    const bool marked = prose && (row.cells.size() < width_ || likeness.unlike > 0 ||
                                  absl::StrContains(first, ": ") || !absl::ascii_isalpha(first[0]));
    const bool found = alone ? apart || marked
                             : likeness.alike == 0 && apart &&
                                   (row.cells.size() != width_ || (prose && likeness.unlike > 0));
    prose_ += found && prose ? 1 : 0;
    return found;
  }

  const TableSample& sample_;
  const size_t width_;
  size_t rows_ = 0;
  size_t breaks_ = 0;
  size_t prose_ = 0;
  bool after_break_ = false;
  BodyLines lines_;
};

// Returns " (4 such lines: 2,7-9)", in the notation of --skip-lines, or nothing for a single line.
std::string ListLines(const BodyLines& lines) {
  constexpr size_t kLengthMax = 200;
  if (lines.size() == 1) return "";
  std::string list;
  size_t next = 0;
  while (next < lines.size() && list.size() < kLengthMax) {
    const size_t first = next++;
    while (next < lines.size() && lines[next].number == lines[next - 1].number + 1) ++next;
    absl::StrAppend(&list, first == 0 ? "" : ",", lines[first].number);
    if (next > first + 1) absl::StrAppend(&list, "-", lines[next - 1].number);
  }
  return absl::StrCat(" (", lines.size(), " such lines: ", list,
                      next < lines.size() ? ",...)" : ")");
}

// Whether the row has only text in the typed columns, and stands where a header may: directly below
// the first one and without a label, or after the file's first gap.
bool MayBeHeader(const TableSample& sample, const SheetRow& row, size_t rows_before,
                 bool after_gap) {
  if (rows_before == 0 ? !row.cells[0].empty() : !after_gap || rows_before < 2) return false;
  const TableSample::Likeness likeness = sample.LikenessOf(row);
  return likeness.alike == 0 && likeness.unlike > 0 && row.cells.size() >= sample.width();
}

// All of `headers` are alike, so all or none are in doubt.
absl::Status SkipRepeatedHeaders(const BodyLines& headers, TableBody* body,
                                 std::vector<std::string>* notes) {
  if (headers.empty() || !headers.front().doubtful) {
    for (const TotalFinder::Line& line : headers) body->skipped_lines.insert(line.number);
    NoteLines(headers, "is skipped, since it repeats the header", notes);
    return absl::OkStatus();
  }
  if (body->options.keep_rows)
    NoteLines(headers, "is imported, although it repeats the header (see --skip-lines)", notes);
  return body->Skip(headers, "a repeated header", notes);
}

void NoteTrimmed(const RecordReader::Trimmed& trimmed, std::vector<std::string>* notes) {
  if (trimmed.count == 0) return;
  notes->push_back(
      absl::StrCat("Values that lose the spaces around them (see --keep-spaces): ", trimmed.count,
                   ". In line ", trimmed.first.line, ", ", Excerpt(trimmed.first.text), " becomes ",
                   Excerpt(absl::StripAsciiWhitespace(trimmed.first.text)), "."));
}

}  // namespace

void NoteLines(const BodyLines& lines, absl::string_view predicate,
               std::vector<std::string>* notes) {
  constexpr size_t kQuotedMax = 3;
  for (const TotalFinder::Line& line : lines) {
    notes->push_back(absl::StrCat("Line ", line.number, " ", predicate, ": ", Excerpt(line.text)));
    if (lines.size() <= kQuotedMax) continue;
    notes->back() += ListLines(lines);
    return;
  }
}

absl::Status TableBody::FindOtherRows(const TableSample& sample, std::vector<std::string>* notes) {
  RecordReader reader = start;
  reader.TakeTrimmed();
  TotalFinder totals(width > 1 ? headings.size() : 0);
  FootnoteFinder footnotes(&sample, width);
  BodyLines comments;
  BodyLines headers;
  BodyLines other_headers;
  size_t rows = 0;
  size_t empty_rows = 0;
  size_t rows_before_gap = 0;
  RecordReader::Trimmed trimmed;
  for (SheetRow row; !reader.at_end();) {
    RETURN_IF_ERROR(reader.Read(&row));
    const absl::string_view text = reader.record_text();
    RecordReader::Trimmed in_row = reader.TakeTrimmed();
    const bool may_skip = !options.keep_rows;
    if (row.filled() == 0) {
      if (empty_rows++ == 0) rows_before_gap = rows;
      footnotes.AddBreak();
    } else if (RepeatsHeader(*this, row)) {
      // If all columns are text, this line may be data: a file without a header can repeat a row.
      const bool doubtful = sample.LikenessOf(row).unlike == 0 && !sample.HasYearsAsHeadings(row);
      headers.push_back({row.line, text, doubtful});
    } else if (may_skip && IsCommentRow(*this, sample, row)) {
      comments.push_back({row.line, text, CouldBeRow(*this, row)});
    } else if (!skipped_lines.contains(row.line)) {
      if (trimmed.count == 0) trimmed.first = std::move(in_row.first);
      trimmed.count += in_row.count;
      if (!may_skip || footnotes.Add(row, text)) continue;
      if (!options.no_header && MayBeHeader(sample, row, rows, rows == rows_before_gap)) {
        other_headers.push_back({row.line, text});
      } else if (++rows; totals.Add(row, text)) {
        footnotes.AddBreak();
      }
    }
  }
  const TotalFinder::Findings found = totals.Finish();
  RETURN_IF_ERROR(SkipRepeatedHeaders(headers, this, notes));
  RETURN_IF_ERROR(Skip(other_headers, "another header", notes));
  RETURN_IF_ERROR(Skip(comments, "a comment", notes));
  RETURN_IF_ERROR(Skip(found.totals, "a total of other rows", notes));
  RETURN_IF_ERROR(Skip(footnotes.Finish(), "a footnote", notes));
  NoteLines(found.only_sum, "is imported, although it is the sum of other rows (see --skip-lines)",
            notes);
  NoteLines(found.only_word,
            "is imported, since it is not the sum of other rows (see --skip-lines)", notes);
  if (empty_rows > 0)
    notes->push_back(absl::StrCat("Empty rows that are skipped: ", empty_rows, "."));
  NoteTrimmed(trimmed, notes);
  return absl::OkStatus();
}

absl::Status TableBody::Skip(const BodyLines& lines, absl::string_view what,
                             std::vector<std::string>* notes) {
  if (options.keep_rows) return absl::OkStatus();
  BodyLines skipped;
  for (const TotalFinder::Line& line : lines) {
    const std::string doubt =
        absl::StrCat(line.number, " may be data or ", what, ": ", Excerpt(line.text));
    if (line.doubtful && !options.is_data) {
      BodyLines doubts = lines;
      std::erase_if(doubts, [](const TotalFinder::Line& one) { return !one.doubtful; });
      return absl::InvalidArgumentError(absl::StrCat(
          "line ", doubt, "; import it with --keep-rows, or leave it out with --skip-lines ",
          line.number, ListLines(doubts)));
    }
    if (line.doubtful && options.is_data("Line " + doubt)) continue;
    skipped_lines.insert(line.number);
    skipped.push_back(line);
  }
  NoteLines(skipped, absl::StrCat("is skipped as ", what, " (see --keep-rows)"), notes);
  return absl::OkStatus();
}

absl::Status TableBody::ForEachRow(const RowVisitor& visit) const {
  RecordReader reader = start;
  for (SheetRow row; !reader.at_end();) {
    RETURN_IF_ERROR(reader.Read(&row));
    if (row.filled() == 0 || skipped_lines.contains(row.line)) continue;
    while (row.cells.size() > headings.size() && row.cells.back().empty()) row.cells.pop_back();
    const bool is_short = row.cells.size() < width && !options.short_rows;
    if (is_short || row.cells.size() > headings.size()) {
      return absl::InvalidArgumentError(
          absl::StrCat("line ", row.line, " has ", row.cells.size(), " of ", width,
                       " fields; if it is not data, use --skip-lines; ",
                       is_short ? "if its last values are missing, use --short-rows"
                                : "a value that contains the separator needs quotes"));
    }
    row.cells.resize(headings.size());
    RETURN_IF_ERROR(visit(row));
  }
  return absl::OkStatus();
}

}  // namespace cli

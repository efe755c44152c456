// FormTape: one value of a JSON or EDN text, read into one flat array.
//
// Both formats have the same few types: nil, booleans, numbers, words, sequences and maps. The tape
// stores each value (a form) directly before its contents. It is reused for every event, so reading
// a history needs no allocation per value.
#ifndef WORKLOAD_CHECKER_FORM_H_
#define WORKLOAD_CHECKER_FORM_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace checker {

struct Form {
  enum class Kind : uint8_t {
    kNil,
    kBoolean,  // `integer` is 0 or 1.
    kInteger,  // An integer that fits in 64 bits.
    kNumber,   // Any other number.
    kString,
    kKeyword,   // EDN's :word, without the colon.
    kSymbol,    // An EDN symbol: a bare word.
    kSequence,  // A vector `[...]`, a list `(...)` or a set `#{...}`.
    kMap,       // Alternating keys and values.
  };
  Kind kind = Kind::kNil;
  size_t offset = 0;  // The form's byte offset in the text.
  int64_t integer = 0;
  size_t text_begin = 0;
  size_t text_size = 0;
  size_t next = 0;  // The tape index just past this form's contents.
};

class FormTape {
 public:
  void Clear() {
    forms_.clear();
    characters_.clear();
  }

  // Appends a form and returns its index. `text` is for strings, keywords and symbols.
  size_t Add(Form::Kind kind, size_t offset, int64_t integer = 0, absl::string_view text = "") {
    forms_.push_back({kind, offset, integer, characters_.size(), text.size(), forms_.size() + 1});
    characters_.append(text.data(), text.size());
    return forms_.size() - 1;
  }
  // Ends the collection `form`. All forms added after it become its contents.
  void Close(size_t form) { forms_[form].next = forms_.size(); }
  // Removes `form` and all later forms.
  void Drop(size_t form) { forms_.resize(form); }

  size_t size() const { return forms_.size(); }
  const Form& operator[](size_t index) const { return forms_[index]; }
  // Returns the text of a string, keyword or symbol.
  absl::string_view text(const Form& form) const {
    return absl::string_view(characters_).substr(form.text_begin, form.text_size);
  }

 private:
  std::vector<Form> forms_;
  std::string characters_;
};

// A callback for each top-level value, which is at index 0 of the tape. Returning an error stops
// the parser.
using FormSink = absl::FunctionRef<absl::Status(const FormTape& tape)>;

// Formats a byte offset as "line 3, column 14". Both count from 1.
std::string DescribePosition(absl::string_view text, size_t offset);
// Returns InvalidArgument with a message like "line 3, column 14: <sentence>".
absl::Status ErrorAt(absl::string_view text, size_t offset, absl::string_view sentence);

}  // namespace checker

#endif  // WORKLOAD_CHECKER_FORM_H_

// The records of tsvector and tsquery (type_record.h).
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/search/extension.h"
#include "sql/extensions/search/tsquery.h"
#include "sql/extensions/search/tsvector.h"

namespace sql {
namespace {

// In the binary format, a position has its weight in the two highest bits.
constexpr int kWeightShift = 14;

void SendTsvector(const Type& /*type*/, const Datum& value, std::string* out) {
  const search::StoredLexemes lexemes = search::ReadTsvector(value);
  AppendBigEndian(static_cast<uint32_t>(lexemes.size()), out);
  for (const search::StoredLexeme& lexeme : lexemes) {
    out->append(lexeme.text.data(), lexeme.text.size()).push_back('\0');
    AppendBigEndian(static_cast<uint16_t>(lexeme.size()), out);
    for (size_t i = 0; i < lexeme.size(); ++i)
      AppendBigEndian(static_cast<uint16_t>(lexeme[i].weight << kWeightShift | lexeme[i].place),
                      out);
  }
}

absl::StatusOr<Datum> ReadTsvector(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const uint32_t count, in->Read<uint32_t>());
  if (count > search::kContentBytesMax) return InvalidBinary("invalid size of tsvector");
  std::vector<search::Lexeme> lexemes;
  while (lexemes.size() < count) {
    ASSIGN_OR_RETURN(const absl::string_view text, in->ReadTerminated());
    ASSIGN_OR_RETURN(const uint16_t positions, in->Read<uint16_t>());
    if (text.empty() || positions > search::kPositionsMax) return InvalidBinary("invalid tsvector");
    lexemes.push_back({std::string(text)});
    for (int i = 0; i < positions; ++i) {
      ASSIGN_OR_RETURN(const uint16_t bits, in->Read<uint16_t>());
      if ((bits & search::kPlaceMax) == 0) return InvalidBinary("invalid position in tsvector");
      lexemes.back().positions.push_back({bits & search::kPlaceMax, bits >> kWeightShift});
    }
  }
  return search::MakeTsvector(std::move(lexemes));
}

constexpr TypeRecord kSearchTypeRecords[] = {
    {.id = TypeId::kTsvector,
     .listing = {"tsvector", 3614, 3643, 3610, -1, 'i'},
     .text = {ParseWith<search::ParseTsvector>,
              [](auto&, auto& value, auto&, auto* out) { search::AppendTsvectorText(value, out); }},
     .binary = {ReadTsvector, SendTsvector},
     .order = kByteOrder},
    {.id = TypeId::kTsquery,
     .listing = {"tsquery", 3615, 3645, 3612, -1, 'i'},
     .text = {[](auto&, auto text, auto&) { return search::ParseTsquery(text); },
              [](auto&, auto& value, auto&, auto* out) { search::AppendTsqueryText(value, out); }},
     .binary = {[](auto&, auto* in) { return search::TsqueryFromBinary(in->ReadRest()); },
                SendHeldBytes},
     .order = {[](auto&, auto& a, auto& b) {
                 return search::SortKeyOfTsquery(a).compare(search::SortKeyOfTsquery(b));
               },
               [](auto&, auto& value) { return HashOfText(search::SortKeyOfTsquery(value)); }}},
};

}  // namespace

absl::Span<const TypeRecord> SearchTypes() { return kSearchTypeRecords; }

}  // namespace sql

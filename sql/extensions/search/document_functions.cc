// The functions of text search that take a text or a JSON document, and a configuration.
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/json/document.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/json/json_text.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/search/conversion.h"
#include "sql/extensions/search/extension.h"
#include "sql/extensions/search/headline.h"
#include "sql/extensions/search/matching.h"

namespace sql::search {
namespace {

// Returns the type of the argument after the configuration.
TypeId DocumentTypeOf(const Function& self) {
  return self.arguments[self.arguments.front().id == TypeId::kRegconfig ? 1 : 0].id;
}

// --- to_tsvector() ---

// Which parts of a JSON document are searched.
struct JsonParts {
  bool keys = false;
  bool strings = false;
  bool numbers = false;
  bool booleans = false;
};

absl::StatusOr<JsonParts> ReadJsonParts(Jsonb list) {
  const auto refuse = [](std::string message) {
    return SqlError(
        {.sqlstate = sqlstate::kInvalidParameter,
         .message = std::move(message),
         .hint = R"(Possible values are: "string", "numeric", "boolean", "key", and "all".)"});
  };
  if (list.is_object()) return refuse("wrong flag type, only arrays and scalars are allowed");
  JsonParts parts;
  for (size_t i = 0; i < (list.is_array() ? list.size() : 1); ++i) {
    const Jsonb flag = list.is_array() ? list.value(i) : list;
    if (flag.kind() != JsonKind::kString) return refuse("flag array element is not a string");
    bool known = false;
    for (const auto& [name, part] :
         {std::pair("key", &parts.keys), std::pair("string", &parts.strings),
          std::pair("numeric", &parts.numbers), std::pair("boolean", &parts.booleans)}) {
      if (absl::EqualsIgnoreCase(flag.text(), name) || absl::EqualsIgnoreCase(flag.text(), "all"))
        known = *part = true;
    }
    if (!known) return refuse(absl::StrCat("wrong flag in flag array: \"", flag.text(), "\""));
  }
  return parts;
}

absl::Status AddJsonToVector(JsonDocument document, const JsonParts& parts,
                             VectorBuilder* builder) {
  const JsonKind kind = document.kind();
  if (!IsScalar(kind)) {
    return document.Visit([&](absl::string_view key, JsonDocument value) {
      if (parts.keys) RETURN_IF_ERROR(builder->Add(key, /*separate=*/true));
      return AddJsonToVector(value, parts, builder);
    });
  }
  if ((kind == JsonKind::kString && parts.strings) ||
      (kind == JsonKind::kNumber && parts.numbers) ||
      (kind == JsonKind::kBoolean && parts.booleans)) {
    ASSIGN_OR_RETURN(const Datum text, document.To(TypeId::kText));
    return builder->Add(text.text(), /*separate=*/true);
  }
  return absl::OkStatus();
}

absl::StatusOr<Datum> ToVector(const Function& self, const Evaluation& in, Arguments arguments) {
  ASSIGN_OR_RETURN(const Analyzer analyzer, Analyzer::OfCall(self, in, &arguments));
  VectorBuilder builder(&analyzer);
  JsonParts parts{.strings = true};
  if (arguments.size() > 1) {
    ASSIGN_OR_RETURN(parts, ReadJsonParts(Jsonb(arguments[1].text())));
  }
  const TypeId type = DocumentTypeOf(self);
  RETURN_IF_ERROR(type == TypeId::kText
                      ? builder.Add(arguments[0].text())
                      : AddJsonToVector({type, arguments[0].text()}, parts, &builder));
  return builder.Finish();
}

// --- Queries ---

template <auto kConvert>
absl::StatusOr<Datum> ToQuery(const Function& self, const Evaluation& in, Arguments arguments) {
  ASSIGN_OR_RETURN(const Analyzer analyzer, Analyzer::OfCall(self, in, &arguments));
  return kConvert(analyzer, arguments[0].text());
}

absl::StatusOr<bool> TextMatches(const Function& self, const Evaluation& in,
                                 const std::string& text, const Datum& wanted) {
  ASSIGN_OR_RETURN(const Analyzer analyzer, Analyzer::OfSession(in));
  VectorBuilder builder(&analyzer);
  RETURN_IF_ERROR(builder.Add(text));
  ASSIGN_OR_RETURN(const Datum vector, builder.Finish());
  Datum query = wanted;
  if (self.arguments[1] == kTextType) {
    ASSIGN_OR_RETURN(query, QueryFromWords(analyzer, wanted.text()));
  }
  const bool matches = Matches(ReadTsquery(query), ReadTsvector(vector));
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  return matches;
}

// --- ts_headline() ---

using HeadlineOf = absl::FunctionRef<absl::StatusOr<std::string>(absl::string_view)>;

// Writes the document with a headline in place of each string.
absl::Status AppendJsonHeadlines(JsonDocument document, HeadlineOf headline, std::string* out) {
  const JsonKind kind = document.kind();
  if (kind == JsonKind::kString) {
    ASSIGN_OR_RETURN(const Datum text, document.To(TypeId::kText));
    ASSIGN_OR_RETURN(const std::string marked, headline(text.text()));
    AppendJsonString(marked, out);
    return CheckValueBytes(out->size());
  }
  if (IsScalar(kind)) return AppendLimited(out, {absl::StripAsciiWhitespace(document.Json())});
  const bool object = kind == JsonKind::kObject;
  out->push_back(object ? '{' : '[');
  const size_t start = out->size();
  RETURN_IF_ERROR(document.Visit([&](absl::string_view key, JsonDocument value) {
    if (out->size() > start) out->push_back(',');
    if (object) {
      AppendJsonString(key, out);
      out->push_back(':');
    }
    return AppendJsonHeadlines(value, headline, out);
  }));
  return AppendLimited(out, {object ? "}" : "]"});
}

absl::StatusOr<std::string> Headline(const Function& self, const Evaluation& in,
                                     Arguments arguments) {
  ASSIGN_OR_RETURN(const Analyzer analyzer, Analyzer::OfCall(self, in, &arguments));
  ASSIGN_OR_RETURN(const HeadlineOptions options,
                   ParseHeadlineOptions(arguments.size() > 2 ? arguments[2].text() : ""));
  const Query query = ReadTsquery(arguments[1]);
  const auto headline = [&](absl::string_view text) {
    return MakeHeadline(analyzer, text, query, options);
  };
  const TypeId type = DocumentTypeOf(self);
  if (type == TypeId::kText) return headline(arguments[0].text());
  std::string json;
  RETURN_IF_ERROR(AppendJsonHeadlines({type, arguments[0].text()}, headline, &json));
  return type == TypeId::kJsonb ? ParseJsonb(json) : json;
}

// --- Functions that show how a text is analyzed ---

absl::StatusOr<int64_t> CurrentConfiguration(const Evaluation& in) {
  ASSIGN_OR_RETURN(const Analyzer analyzer, Analyzer::OfSession(in));
  return OidOf(analyzer.configuration());
}

// `parser` is a name or an OID.
absl::Status CheckParser(const Datum& parser) {
  const bool named = parser.kind() == Datum::Kind::kText;
  const std::string name = named ? parser.text() : absl::StrCat(parser.integer());
  const std::string lower = absl::AsciiStrToLower(name);
  if (named ? lower == "default" || lower == "pg_catalog.default"
            : parser.integer() == kDefaultParserOid)
    return absl::OkStatus();
  return SqlError(sqlstate::kUndefinedObject,
                  absl::StrCat("text search parser \"", name, "\" does not exist"));
}

absl::StatusOr<Array> ListTokenTypes(const Datum& parser, Arguments call) {
  RETURN_IF_ERROR(CheckParser(parser));
  Array rows;
  for (const TokenType& type : TokenTypes()) {
    rows.elements.emplace_back(Record{
        ElementTypeOf(call.result_type()),
        {Datum(static_cast<int64_t>(type.kind)), Datum(type.alias), Datum(type.description)}});
  }
  return rows;
}

absl::StatusOr<Array> ListTokens(const Datum& parser, const std::string& text, Arguments call) {
  RETURN_IF_ERROR(CheckParser(parser));
  const Type type = ElementTypeOf(call.result_type());
  ArrayBuilder rows;
  Tokenizer tokenizer(text);
  while (const std::optional<Token> token = tokenizer.Next()) {
    RETURN_IF_ERROR(rows.Add(Datum(Record{
        type, {Datum(static_cast<int64_t>(token->kind)), Datum(std::string(token->text))}})));
  }
  return rows.Finish();
}

Datum LexemeList(const std::string& lexeme) {
  return Datum(lexeme.empty() ? Array() : Array{{Datum(lexeme)}});
}

absl::StatusOr<Array> Debug(const Function& self, const Evaluation& in, Arguments arguments) {
  const Type type = ElementTypeOf(arguments.result_type());
  ASSIGN_OR_RETURN(const Analyzer analyzer, Analyzer::OfCall(self, in, &arguments));
  ArrayBuilder rows;
  Tokenizer tokenizer(arguments[0].text());
  while (const std::optional<Token> token = tokenizer.Next()) {
    const TokenType& kind = TokenTypes()[static_cast<size_t>(token->kind) - 1];
    Array asked;
    Datum dictionary, lexemes;
    for (const uint32_t oid : analyzer.configuration().DictionariesFor(token->kind)) {
      asked.elements.emplace_back(int64_t{oid});
      const auto* const found = ObjectAs<SearchDictionary>(FindSearchObject(in.catalog(), oid));
      if (found == nullptr || !dictionary.is_null()) continue;
      if (const std::optional<std::string> lexeme = Lexize(*found, token->text))
        std::tie(dictionary, lexemes) = std::pair(asked.elements.back(), LexemeList(*lexeme));
    }
    RETURN_IF_ERROR(rows.Add(
        Datum(Record{type,
                     {Datum(kind.alias), Datum(kind.description), Datum(std::string(token->text)),
                      Datum(std::move(asked)), std::move(dictionary), std::move(lexemes)}})));
  }
  return rows.Finish();
}

absl::StatusOr<std::optional<std::string>> LexizeByOid(const Evaluation& in, int64_t oid,
                                                       const std::string& word) {
  const auto* const dictionary = ObjectAs<SearchDictionary>(FindSearchObject(in.catalog(), oid));
  if (dictionary != nullptr) return Lexize(*dictionary, word);
  return SqlError(sqlstate::kUndefinedObject,
                  absl::StrCat("text search dictionary with OID ", oid, " does not exist"));
}

absl::StatusOr<Datum> ListLexemes(const Evaluation& in, int64_t oid, const std::string& word) {
  ASSIGN_OR_RETURN(const std::optional<std::string> lexeme, LexizeByOid(in, oid, word));
  return lexeme ? LexemeList(*lexeme) : Datum();
}

absl::StatusOr<std::string> Unaccent(const Evaluation& in, Arguments arguments) {
  const std::string& text = arguments[arguments.size() - 1].text();
  const int64_t oid = arguments.size() > 1 ? arguments[0].integer() : kUnaccentDictionaryOid;
  ASSIGN_OR_RETURN(std::optional<std::string> plain, LexizeByOid(in, oid, text));
  // Another kind of dictionary gives no lexeme for a stop word, which then stays.
  if (plain == "" && !UsesUnaccent(*FindSearchObject(in.catalog(), oid))) return text;
  RETURN_IF_ERROR(CheckValueBytes(plain ? plain->size() : 0));
  return std::move(plain).value_or(text);
}

constexpr FunctionEntry kDocumentFunctions[] = {
    {"to_tsvector(regconfig, text) tsvector", Wrap<ToVector>},
    {"to_tsvector(regconfig, json) tsvector", Wrap<ToVector>},
    {"to_tsvector(regconfig, jsonb) tsvector", Wrap<ToVector>},
    {"to_tsvector(text) tsvector", Wrap<ToVector>, kStable},
    {"to_tsvector(json) tsvector", Wrap<ToVector>, kStable},
    {"to_tsvector(jsonb) tsvector", Wrap<ToVector>, kStable},
    {"json_to_tsvector(regconfig, json, jsonb) tsvector", Wrap<ToVector>},
    {"json_to_tsvector(json, jsonb) tsvector", Wrap<ToVector>, kStable},
    {"jsonb_to_tsvector(regconfig, jsonb, jsonb) tsvector", Wrap<ToVector>},
    {"jsonb_to_tsvector(jsonb, jsonb) tsvector", Wrap<ToVector>, kStable},

    {"to_tsquery(regconfig, text) tsquery", Wrap<ToQuery<QueryFromSyntax>>},
    {"to_tsquery(text) tsquery", Wrap<ToQuery<QueryFromSyntax>>, kStable},
    {"plainto_tsquery(regconfig, text) tsquery", Wrap<ToQuery<QueryFromWords>>},
    {"plainto_tsquery(text) tsquery", Wrap<ToQuery<QueryFromWords>>, kStable},
    {"phraseto_tsquery(regconfig, text) tsquery", Wrap<ToQuery<QueryFromPhrase>>},
    {"phraseto_tsquery(text) tsquery", Wrap<ToQuery<QueryFromPhrase>>, kStable},
    {"websearch_to_tsquery(regconfig, text) tsquery", Wrap<ToQuery<QueryFromWebSearch>>},
    {"websearch_to_tsquery(text) tsquery", Wrap<ToQuery<QueryFromWebSearch>>, kStable},
    {"@@(text, tsquery) bool", Wrap<TextMatches>, kStable},
    {"@@(text, text) bool", Wrap<TextMatches>, kStable},

    {"ts_headline(regconfig, text, tsquery, text?) text", Wrap<Headline>},
    {"ts_headline(regconfig, json, tsquery, text?) json", Wrap<Headline>},
    {"ts_headline(regconfig, jsonb, tsquery, text?) jsonb", Wrap<Headline>},
    {"ts_headline(text, tsquery, text?) text", Wrap<Headline>, kStable},
    {"ts_headline(json, tsquery, text?) json", Wrap<Headline>, kStable},
    {"ts_headline(jsonb, tsquery, text?) jsonb", Wrap<Headline>, kStable},

    {"get_current_ts_config() regconfig", Wrap<CurrentConfiguration>, kStable},
    {"ts_token_type(text) setof tokid int4, alias text, description text", Wrap<ListTokenTypes>},
    {"ts_token_type(oid) setof tokid int4, alias text, description text", Wrap<ListTokenTypes>},
    {"ts_parse(text, text) setof tokid int4, token text", Wrap<ListTokens>},
    {"ts_parse(oid, text) setof tokid int4, token text", Wrap<ListTokens>},
    {"ts_lexize(regdictionary, text) text[]", Wrap<ListLexemes>},
    {"ts_debug(regconfig, text) setof alias text, description text, token text, "
     "dictionaries regdictionary[], dictionary regdictionary, lexemes text[]",
     Wrap<Debug>, kStable},
    {"ts_debug(text) setof alias text, description text, token text, "
     "dictionaries regdictionary[], dictionary regdictionary, lexemes text[]",
     Wrap<Debug>, kStable},
};

constexpr FunctionEntry kUnaccentFunctions[] = {
    {"unaccent(text) text", Wrap<Unaccent>, kStable},
    {"unaccent(regdictionary, text) text", Wrap<Unaccent>, kStable},
};

}  // namespace
}  // namespace sql::search

sql::FunctionEntries sql::DocumentFunctions() { return search::kDocumentFunctions; }
sql::FunctionEntries sql::UnaccentFunctions() { return search::kUnaccentFunctions; }

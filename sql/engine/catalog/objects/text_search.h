// The dictionaries and configurations of text search: the built-in ones, and those that users
// create at level 2. The OIDs of the built-in ones are stored in rows and definitions.
#ifndef SQL_ENGINE_CATALOG_OBJECTS_TEXT_SEARCH_H_
#define SQL_ENGINE_CATALOG_OBJECTS_TEXT_SEARCH_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/types/span.h"
#include "sql/engine/catalog/catalog.h"

namespace sql {

// The kinds of token of the only parser. The numbers are PostgreSQL's, and are stored.
enum class TokenKind : uint8_t {
  kAsciiWord = 1,
  kWord,
  kNumWord,
  kEmail,
  kUrl,
  kHost,
  kScientific,
  kVersion,
  kNumPart,
  kPart,
  kAsciiPart,
  kBlank,
  kTag,
  kProtocol,
  kNumHyphenated,
  kAsciiHyphenated,
  kHyphenated,
  kUrlPath,
  kFile,
  kFloat,
  kSigned,
  kUnsigned,
  kEntity,
};
struct TokenType {
  TokenKind kind;
  const char* alias;
  const char* description;
};
// Sorted by kind.
absl::Span<const TokenType> TokenTypes();
inline constexpr uint32_t kDefaultParserOid = 3722;

struct SearchDictionary : Object {
  static bool HasKind(Kind kind) { return kind == Kind::kSearchDictionary; }

  // The numbers are those of pg_ts_template.oid, and are stored.
  enum class Template : uint16_t { kSimple = 3727, kSnowball = 13150, kUnaccent = 13300 };

  Template form = Template::kSimple;
  std::string language = {};    // The stemmer of a Snowball dictionary.
  std::string stop_words = {};  // The language of its stop words, if it has any.
  bool accept = true;           // Whether a simple dictionary recognizes all other words.
};

struct SearchConfiguration : Object {
  static bool HasKind(Kind kind) { return kind == Kind::kSearchConfiguration; }

  // The OIDs of the dictionaries for each kind of token, in the order in which they are asked.
  std::map<TokenKind, std::vector<uint32_t>> mapping = {};

  absl::Span<const uint32_t> DictionariesFor(TokenKind token) const;
};

bool HasStemmer(std::string_view language);
bool HasStopWords(std::string_view language);
inline bool IsSearchObject(const Object& object) {
  return SearchDictionary::HasKind(object.kind) || SearchConfiguration::HasKind(object.kind);
}

// The extension unaccent brings this dictionary and its template.
inline constexpr uint32_t kUnaccentDictionaryOid = 13301;

// What a user's dictionary or configuration depends on: dictionaries of users, and unaccent.
std::vector<ObjectId> DictionariesUsedBy(const Object& object);
bool UsesUnaccent(const Object& object);

// These find dictionaries and configurations, and return null if there is none. Without a catalog,
// only the built-in ones exist. An empty `schema` means the lookup path.
const Object* FindSearchObject(const Catalog* catalog, int64_t oid);
const Object* FindSearchObject(const Catalog& catalog, Object::Kind kind, std::string_view schema,
                               std::string_view name);
// Returns those of one kind in the catalog's database, sorted by OID.
std::vector<const Object*> SearchObjects(const Catalog& catalog, Object::Kind kind);
// Returns its schema, which for unaccent is that of the extension.
std::string_view SchemaOfSearchObject(const Catalog& catalog, const Object& object);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_TEXT_SEARCH_H_

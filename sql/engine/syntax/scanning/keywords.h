// The keywords of PostgreSQL's grammar, as its scanner and parser report them. Any thread.
#ifndef SQL_ENGINE_SYNTAX_SCANNING_KEYWORDS_H_
#define SQL_ENGINE_SYNTAX_SCANNING_KEYWORDS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace sql::syntax {

// Which names a keyword can stand for without quotes.
enum class KeywordUse : uint8_t { kAnyName, kColumnName, kTypeOrFunctionName, kNoName };

// Returns all keywords, in lower case.
const std::map<std::string, KeywordUse, std::less<>>& Keywords();

// Returns true if the keyword can name an output column without AS.
bool CanBeBareLabel(const std::string& keyword);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_SCANNING_KEYWORDS_H_

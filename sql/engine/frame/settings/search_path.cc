#include "sql/engine/frame/settings/search_path.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

std::optional<std::string> TakeSchemaName(absl::string_view* text) {
  if (!absl::ConsumePrefix(text, "\"")) {
    const absl::string_view word = text->substr(0, text->find_first_of(", \t\n\r"));
    text->remove_prefix(word.size());
    if (word.empty()) return std::nullopt;
    return absl::AsciiStrToLower(word);
  }
  for (std::string name;; name += '"') {
    const size_t quote = text->find('"');
    if (quote == absl::string_view::npos) return std::nullopt;
    absl::StrAppend(&name, text->substr(0, quote));
    text->remove_prefix(quote + 1);
    if (!absl::ConsumePrefix(text, "\"")) return name;
  }
}

absl::Status NoSuchRelation(const syntax::Name& name, int position) {
  return SqlError(sqlstate::kUndefinedTable,
                  absl::StrCat("relation \"", absl::StrJoin(name, "."), "\" does not exist"),
                  position);
}

}  // namespace

std::optional<std::vector<std::string>> ParseSearchPath(absl::string_view text) {
  std::vector<std::string> names;
  text = absl::StripAsciiWhitespace(text);
  while (!text.empty()) {
    if (!names.empty() && !absl::ConsumePrefix(&text, ",")) return std::nullopt;
    text = absl::StripLeadingAsciiWhitespace(text);
    std::optional<std::string> name = TakeSchemaName(&text);
    if (!name.has_value()) return std::nullopt;
    names.push_back(*std::move(name));
    text = absl::StripLeadingAsciiWhitespace(text);
  }
  return names;
}

const std::shared_ptr<const Catalog>& SessionScope::Apply(
    const std::shared_ptr<const Catalog>& catalog, const std::vector<std::string>& path,
    const std::string& user) {
  if (path != path_ || user != user_ || catalog->enforces_rights() == scope_.user.empty()) {
    user_ = user;
    scope_.user = catalog->enforces_rights() ? user : "";
    scope_.search_path = path_ = path;
    // The default role must not match the system schema of the same name.
    if (user_ == "isochron") std::erase(scope_.search_path, "$user");
    for (std::string& schema : scope_.search_path) {
      if (schema == "$user") schema = user_;
    }
  }
  return scope_ == catalog->scope() ? catalog : catalog->WithScope(scope_);
}

absl::StatusOr<const Table*> ResolveTable(const Catalog& catalog, const syntax::Name& name,
                                          int position) {
  const Table* const table =
      catalog.FindTable(name.size() > 1 ? name[name.size() - 2] : "", name.back());
  if (table == nullptr) return NoSuchRelation(name, position);
  return table;
}

}  // namespace sql

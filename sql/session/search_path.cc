#include "sql/session/search_path.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "sql/syntax/schema_statement.h"
#include "sql/types/error.h"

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

absl::StatusOr<DdlTargets> ResolveNewTable(const Catalog& catalog,
                                           const syntax::CreateTable& create) {
  const std::vector<std::string>& path = catalog.search_path();
  if (create.table.size() > 1 || (!path.empty() && path.front() == "public")) return DdlTargets();
  if (path.empty()) {
    return SqlError(sqlstate::kInvalidSchema, "no schema has been selected to create in",
                    create.position);
  }
  return SqlError(
      sqlstate::kInsufficientPrivilege,
      absl::StrCat("permission denied to create \"", path.front(), ".", create.table.back(), "\""));
}

absl::StatusOr<DdlTargets> ResolveExisting(const Catalog& catalog,
                                           const std::vector<syntax::Name>& names, bool if_exists) {
  const bool sees_public = std::ranges::count(catalog.search_path(), "public") > 0;
  DdlTargets targets;
  for (const syntax::Name& name : names) {
    const Table* const table = name.size() == 1 ? catalog.FindTable("", name.back()) : nullptr;
    if (table != nullptr && table->kind == Table::Kind::kSystemView) {
      return SqlError(sqlstate::kInsufficientPrivilege,
                      absl::StrCat("permission denied: \"", table->name, "\" is a system catalog"));
    }
    const bool visible = sees_public || name.size() > 1;
    if (!visible && !if_exists) return NoSuchRelation(name, -1);
    (visible ? targets.found : targets.skipped).push_back(name);
  }
  return targets;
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

const std::shared_ptr<const Catalog>& ApplySearchPath(const std::shared_ptr<const Catalog>& catalog,
                                                      const std::vector<std::string>& path) {
  std::vector<std::string> schemas;
  for (const std::string& name : path) {
    if (catalog->HasSchema(name) && std::ranges::count(schemas, name) == 0) schemas.push_back(name);
  }
  return schemas == catalog->search_path() ? catalog : catalog->WithSearchPath(schemas);
}

absl::StatusOr<const Table*> ResolveTable(const Catalog& catalog, const syntax::Name& name,
                                          int position) {
  const Table* const table =
      catalog.FindTable(name.size() > 1 ? name[name.size() - 2] : "", name.back());
  if (table == nullptr) return NoSuchRelation(name, position);
  return table;
}

absl::StatusOr<DdlTargets> ResolveDdlTargets(const Catalog& catalog,
                                             const syntax::Statement& statement) {
  if (const auto* create = syntax::CommandAs<syntax::CreateTable>(statement)) {
    return ResolveNewTable(catalog, *create);
  }
  if (const auto* alter = syntax::CommandAs<syntax::AlterTable>(statement)) {
    return ResolveExisting(catalog, {alter->table}, alter->if_exists);
  }
  if (const auto* index = syntax::CommandAs<syntax::CreateIndex>(statement)) {
    return ResolveExisting(catalog, {index->table}, /*if_exists=*/false);
  }
  if (const auto* truncate = syntax::CommandAs<syntax::Truncate>(statement)) {
    return ResolveExisting(catalog, truncate->tables, /*if_exists=*/false);
  }
  const auto* const drop = syntax::CommandAs<syntax::Drop>(statement);
  if (drop == nullptr || drop->kind == syntax::Drop::Kind::kSchema) return DdlTargets();
  return ResolveExisting(catalog, drop->names, drop->if_exists);
}

}  // namespace sql

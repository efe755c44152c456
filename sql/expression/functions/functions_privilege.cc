// has_table_privilege() and its family: f([role,] object, [column,] privileges).
//
// Every role is a superuser, so it has every privilege on every object that exists. PUBLIC has
// PostgreSQL's default privileges. An unknown name is an error, and an unknown oid gives null.
#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/status_macros.h"
#include "sql/expression/function_library.h"
#include "sql/expression/functions/identifier.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/expression/functions/object_text.h"
#include "sql/expression/registered.h"
#include "sql/expression/registry.h"
#include "sql/expression/wrap.h"
#include "sql/types/error.h"

namespace sql {
namespace {

enum class Securable : uint8_t {
  kTable,
  kColumn,
  kSequence,
  kSchema,
  kDatabase,
  kFunction,
  kType,
  kRole
};

struct PrivilegeInquiry {
  absl::string_view function;
  Securable object;
  absl::string_view privileges;
  absl::string_view of_public = {};
};

constexpr PrivilegeInquiry kInquiries[] = {
    {"has_table_privilege", Securable::kTable,
     "select insert update delete truncate references trigger rule"},
    {"has_any_column_privilege", Securable::kTable, "select insert update references"},
    {"has_column_privilege", Securable::kColumn, "select insert update references"},
    {"has_sequence_privilege", Securable::kSequence, "usage select update"},
    {"has_schema_privilege", Securable::kSchema, "create usage", "usage"},
    {"has_database_privilege", Securable::kDatabase, "create connect temporary temp",
     "connect temporary temp"},
    {"has_function_privilege", Securable::kFunction, "execute", "execute"},
    {"has_type_privilege", Securable::kType, "usage", "usage"},
    {"pg_has_role", Securable::kRole, "member usage"},
};

// An argument that gives an object by its name or by its number.
struct NameOrNumber {
  const std::string* name = nullptr;
  uint32_t number = 0;
};

// Whether the argument is a role, as opposed to PUBLIC or an unknown oid.
absl::StatusOr<bool> IsRole(const NameOrNumber& role, const SessionFacts& session) {
  if (role.name != nullptr) {
    if (*role.name == "public") return false;
    RETURN_IF_ERROR(RequireRole(*role.name, session));
    return true;
  }
  return NameOfRole(session.catalog(), role.number, session.user()) != nullptr;
}

absl::StatusOr<bool> ColumnExists(const Table& table, const NameOrNumber& column) {
  if (column.name == nullptr) {
    return std::any_of(table.columns.begin(), table.columns.end(), [&column](const Column& known) {
      return known.id.value() == column.number;
    });
  }
  if (table.FindColumn(*column.name)) return true;
  return SqlError(sqlstate::kUndefinedColumn,
                  absl::StrCat("column \"", *column.name, "\" of relation \"", table.name,
                               "\" does not exist"));
}

absl::StatusOr<CatalogObject> RelationGiven(const NameOrNumber& relation,
                                            const SessionFacts& session) {
  if (relation.name == nullptr) return FindObject(session.catalog(), relation.number);
  ASSIGN_OR_RETURN(const std::vector<std::string> name, SplitIdentifiers(*relation.name));
  return RequireRelation(name, session);
}

// Checks that a named object other than a relation exists.
absl::Status RequireSecurable(Securable kind, const std::string& name, const Evaluation& in) {
  if (kind == Securable::kSchema) return RequireSchema(name, in.session->catalog());
  if (kind == Securable::kDatabase) return RequireDatabase(name, *in.session);
  if (kind == Securable::kRole) return RequireRole(name, *in.session);
  const TypeId type = kind == Securable::kType ? TypeId::kRegtype : TypeId::kRegprocedure;
  return ReadRegistered(type, name, in).status();
}

absl::StatusOr<bool> SecurableExists(Securable kind, const NameOrNumber& object,
                                     const Evaluation& in) {
  if (object.name != nullptr) {
    RETURN_IF_ERROR(RequireSecurable(kind, *object.name, in));
    return true;
  }
  const Catalog& catalog = in.session->catalog();
  const auto is_given = [&object](const Object* entry) { return OidOf(*entry) == object.number; };
  if (kind == Securable::kSchema) return std::ranges::any_of(catalog.schemas(), is_given);
  if (kind == Securable::kDatabase) return std::ranges::any_of(catalog.databases(), is_given);
  if (kind == Securable::kFunction) return LibraryOf(&catalog).Find(object.number) != nullptr;
  if (kind == Securable::kType)
    return object.number != 0 && TypeOfOid(catalog, object.number).has_value();
  return true;  // PostgreSQL does not look up a role's oid for a superuser.
}

// Checks a list of privileges, and tells whether PUBLIC has one of them.
absl::StatusOr<bool> PublicHasAny(const PrivilegeInquiry& inquiry, absl::string_view list) {
  const auto lists = [](absl::string_view words, absl::string_view word) {
    const std::vector<absl::string_view> all = absl::StrSplit(words, ' ', absl::SkipEmpty());
    return std::find(all.begin(), all.end(), word) != all.end();
  };
  bool has = false;
  for (absl::string_view written : absl::StrSplit(list, ',')) {
    written = absl::StripAsciiWhitespace(written);
    const std::string lower = absl::AsciiStrToLower(written);
    absl::string_view plain = absl::StripSuffix(lower, " with grant option");
    if (inquiry.object == Securable::kRole) absl::ConsumeSuffix(&plain, " with admin option");
    if (!lists(inquiry.privileges, plain)) {
      return SqlError(sqlstate::kInvalidParameter,
                      absl::StrCat("unrecognized privilege type: \"", written, "\""));
    }
    has |= lists(inquiry.of_public, lower);
  }
  return has;
}

absl::StatusOr<Datum> HasPrivilege(PrivilegeInquiry inquiry, const Function& self,
                                   const Evaluation& in, Arguments arguments) {
  const auto given = [&](size_t i) -> NameOrNumber {
    if (IsText(self.arguments[i].id)) return {.name = &arguments[i].text()};
    return {.number = static_cast<uint32_t>(arguments[i].integer())};
  };
  const Securable kind = inquiry.object;
  const size_t object = arguments.size() - (kind == Securable::kColumn ? 3 : 2);
  bool superuser = true;
  if (object > 0) {
    ASSIGN_OR_RETURN(superuser, IsRole(given(0), *in.session));
  }
  bool exists = false;
  if (kind == Securable::kTable || kind == Securable::kColumn || kind == Securable::kSequence) {
    ASSIGN_OR_RETURN(const CatalogObject found, RelationGiven(given(object), *in.session));
    exists = IsInPgClass(found);
    if (exists && kind == Securable::kSequence && !found.table->sequence) {
      const std::string& name = found.index != nullptr ? found.index->name : found.table->name;
      return SqlError(sqlstate::kWrongObjectType, absl::StrCat("\"", name, "\" is not a sequence"));
    }
    if (exists && found.table->kind == Table::Kind::kSystemView) inquiry.of_public = "select";
    if (exists && kind == Securable::kColumn) {
      ASSIGN_OR_RETURN(exists, ColumnExists(*found.table, given(object + 1)));
    }
  } else {
    ASSIGN_OR_RETURN(exists, SecurableExists(kind, given(object), in));
  }
  ASSIGN_OR_RETURN(const bool of_public,
                   PublicHasAny(inquiry, arguments[arguments.size() - 1].text()));
  return exists ? Datum(superuser || of_public) : Datum();
}

template <size_t kInquiry>
absl::StatusOr<Datum> Inquire(const Function& self, const Evaluation& in, Arguments arguments) {
  return HasPrivilege(kInquiries[kInquiry], self, in, arguments);
}

// Has an entry for each way to name the role and the object.
class PrivilegeTable {
 public:
  template <size_t... kInquiry>
  explicit PrivilegeTable(std::index_sequence<kInquiry...>) {
    (Add(kInquiries[kInquiry], Wrap<Inquire<kInquiry>>), ...);
  }

  FunctionEntries entries() const { return entries_; }

 private:
  void Add(const PrivilegeInquiry& inquiry, PlainBody body) {
    std::vector<absl::string_view> objects = {"text", "oid"};
    if (inquiry.object == Securable::kRole) objects = {"name", "oid"};
    if (inquiry.object == Securable::kColumn) {
      objects = {"text, text", "text, int2", "oid, text", "oid, int2"};
    }
    for (const char* const role : {"", "name, ", "oid, "}) {
      for (const absl::string_view object : objects) {
        signatures_.push_back(absl::StrCat(inquiry.function, "(", role, object, ", text) bool"));
        entries_.push_back({signatures_.back().c_str(), body, kStable | kReadsRoles});
      }
    }
  }

  std::deque<std::string> signatures_;
  std::vector<FunctionEntry> entries_;
};

}  // namespace

FunctionEntries PrivilegeFunctions() {
  static const PrivilegeTable table{std::make_index_sequence<std::size(kInquiries)>()};
  return table.entries();
}

}  // namespace sql

#include "sql/engine/define/tables/sequences.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/features.h"
#include "sql/engine/define/names.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/plan/bind/type_name.h"

namespace sql::define {
namespace {

using syntax::SequenceOptions;

int64_t LargestOf(TypeId type) {
  if (type == TypeId::kSmallint) return INT16_MAX;
  return type == TypeId::kInteger ? INT32_MAX : INT64_MAX;
}

int64_t SmallestOf(TypeId type) { return -LargestOf(type) - 1; }

bool IsSequenceType(const Type& type) {
  return IsInteger(type.id) && !type.array && !type.definition;
}

absl::Status CheckInBounds(const char* option, int64_t value, const SequenceDefinition& sequence) {
  if (value >= sequence.min && value <= sequence.max) return absl::OkStatus();
  const bool low = value < sequence.min;
  return Error(sqlstate::kInvalidParameter, option, " value (", value, ") cannot be ",
               low ? "less than MINVALUE (" : "greater than MAXVALUE (",
               low ? sequence.min : sequence.max, ")");
}

absl::Status CheckSequence(const SequenceDefinition& sequence) {
  if (sequence.increment == 0) {
    return Error(sqlstate::kInvalidParameter, "INCREMENT must not be zero");
  }
  for (const auto& [option, bound] :
       {std::pair("MAXVALUE", sequence.max), std::pair("MINVALUE", sequence.min)}) {
    if (bound >= SmallestOf(sequence.type) && bound <= LargestOf(sequence.type)) continue;
    return Error(sqlstate::kInvalidParameter, option, " (", bound,
                 ") is out of range for sequence data type ", TypeName({sequence.type}));
  }
  if (sequence.min >= sequence.max) {
    return Error(sqlstate::kInvalidParameter, "MINVALUE (", sequence.min,
                 ") must be less than MAXVALUE (", sequence.max, ")");
  }
  if (sequence.cache <= 0) {
    return Error(sqlstate::kInvalidParameter, "CACHE (", sequence.cache,
                 ") must be greater than zero");
  }
  return CheckInBounds("START", sequence.start, sequence);
}

// A bound that was the limit of the old type becomes the limit of the new type.
absl::Status SetSequenceType(const Type& type, SequenceDefinition* sequence) {
  if (!IsSequenceType(type)) {
    return Error(sqlstate::kInvalidParameter, "sequence type must be smallint, integer, or bigint");
  }
  if (sequence->max == LargestOf(sequence->type)) sequence->max = LargestOf(type.id);
  if (sequence->min == SmallestOf(sequence->type)) sequence->min = SmallestOf(type.id);
  sequence->type = type.id;
  return absl::OkStatus();
}

absl::Status SetOwnedBy(const Editor& editor, syntax::Name name, Table* object) {
  SequenceDefinition& sequence = *object->sequence;
  if (sequence.identity) {
    return Error(sqlstate::kFeatureNotSupported, "cannot change ownership of identity sequence");
  }
  sequence.owner_table.reset();
  sequence.owner_column = {};
  if (name == syntax::Name{"none"}) return absl::OkStatus();
  if (name.size() == 1) return Error(sqlstate::kSyntaxError, "invalid OWNED BY option");
  const std::string column = name.back();
  name.pop_back();
  ASSIGN_OR_RETURN(const Table* const table, Require(editor, syntax::ObjectKind::kTable, name));
  const Catalog& catalog = editor.catalog();
  if (!editor.rights().is_superuser() && OwnerOf(catalog, *table) != OwnerOf(catalog, *object)) {
    return Error(sqlstate::kNotInPrerequisiteState,
                 "sequence must have same owner as table it is linked to");
  }
  if (table->schema != object->schema) {
    return Error(sqlstate::kNotInPrerequisiteState,
                 "sequence must be in same schema as table it is linked to");
  }
  ASSIGN_OR_RETURN(const size_t position, RequireColumn(*table, column));
  sequence.owner_table = table->id;
  sequence.owner_column = table->columns[position].id;
  return absl::OkStatus();
}

absl::Status InitializeSequence(SequenceOptions options, const SequenceDefinition& initial,
                                Table* object, Editor* editor) {
  for (const auto& [name, type] :
       {std::pair("last_value", kBigintType), std::pair("log_cnt", kBigintType),
        std::pair("is_called", kBooleanType)}) {
    RETURN_IF_ERROR(AppendColumn({.id = {}, .name = name, .type = type, .not_null = true}, object));
  }
  object->sequence = initial;
  // The defaults of these depend on the other options.
  for (auto* option : {&options.min, &options.max, &options.start, &options.restart}) {
    if (!*option) option->emplace();
  }
  RETURN_IF_ERROR(Apply(options, object, editor));
  PlaceCounter(object->id, editor);
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckIdentityType(const Type& type) {
  if (IsSequenceType(type)) return absl::OkStatus();
  return Error(sqlstate::kInvalidParameter,
               "identity column type must be smallint, integer, or bigint");
}

bool HasOptions(const SequenceOptions& options) {
  return options.type || options.start || options.restart || options.increment || options.min ||
         options.max || options.cache || options.cycle.has_value() || !options.name.empty() ||
         !options.owned_by.empty();
}

void Restart(const Editor& editor, int64_t value, SequenceDefinition* sequence) {
  // A counter would repeat the generation of a restart that was rolled back, whose value is stored.
  constexpr uint32_t kGenerations = uint32_t{1} << 31;
  const auto step =
      static_cast<uint32_t>(1 + editor.session().random().Next() % (kGenerations - 1));
  sequence->generation = (sequence->generation + step) % kGenerations;
  sequence->first = value;
}

absl::Status Apply(const SequenceOptions& action, Table* table, Editor* editor) {
  SequenceDefinition& sequence = *table->sequence;
  if (!action.name.empty()) {
    return Error(sqlstate::kSyntaxError, "invalid sequence option SEQUENCE NAME");
  }
  if (action.type) {
    ASSIGN_OR_RETURN(const Type type, BindType(editor->catalog(), *action.type));
    RETURN_IF_ERROR(SetSequenceType(type, &sequence));
  }
  const auto set = [](const std::optional<SequenceOptions::Number>& option, int64_t by_default,
                      int64_t* field) {
    if (option) *field = option->value.value_or(by_default);
  };
  set(action.increment, 1, &sequence.increment);
  const bool ascending = sequence.increment > 0;
  set(action.max, ascending ? LargestOf(sequence.type) : -1, &sequence.max);
  set(action.min, ascending ? 1 : SmallestOf(sequence.type), &sequence.min);
  set(action.start, ascending ? sequence.min : sequence.max, &sequence.start);
  set(action.cache, 1, &sequence.cache);
  sequence.cycle = action.cycle.value_or(sequence.cycle);
  RETURN_IF_ERROR(CheckSequence(sequence));
  if (action.restart) {
    Restart(*editor, action.restart->value.value_or(sequence.start), &sequence);
    RETURN_IF_ERROR(CheckInBounds("RESTART", sequence.first, sequence));
  }
  return action.owned_by.empty() ? absl::OkStatus() : SetOwnedBy(*editor, action.owned_by, table);
}

absl::Status Apply(const syntax::CreateSequence& written, Editor* editor) {
  ASSIGN_OR_RETURN(
      Table* const object,
      CreateRelation(written.sequence,
                     {Table::Kind::kSequence, written.temporary, written.if_not_exists}, editor));
  if (object == nullptr) return absl::OkStatus();
  if (written.unlogged) editor->Notice("UNLOGGED has no effect: every sequence is replicated");
  return InitializeSequence(written.options, {}, object, editor);
}

absl::StatusOr<Table*> AddOwnedSequence(const SequenceOptions& options, const Table& table,
                                        Column* column, Editor* editor) {
  if (options.type) return Error(sqlstate::kSyntaxError, "conflicting or redundant options");
  SequenceOptions unnamed = options;
  syntax::Name name = std::exchange(unnamed.name, {});
  if (name.empty()) name = {MakeName(*editor, table, {column->name}, "seq")};
  if (name.size() == 1) name.insert(name.begin(), table.schema);
  ASSIGN_OR_RETURN(Table* const object, CreateRelation(name, {Table::Kind::kSequence}, editor));
  object->owner = table.owner;
  const SequenceDefinition initial{.type = column->type.id,
                                   .owner_table = table.id,
                                   .owner_column = column->id,
                                   .identity = column->identity != Column::Identity::kNone};
  RETURN_IF_ERROR(InitializeSequence(std::move(unnamed), initial, object, editor));
  RETURN_IF_ERROR(DefineDefault(
      *editor, absl::StrCat("pg_catalog.nextval(", QuoteLiteral(QualifiedName(*object)), ")"),
      column));
  return object;
}

void PlaceCounter(TableId sequence, Editor* editor) {
  if (!editor->context().Allows(runtime::feature::kSequenceHomes)) return;
  SequenceDefinition& defined = *editor->Edit(sequence)->sequence;
  // An interleaved table has no keys of its own.
  for (std::optional<TableId> table = defined.owner_table; table;
       table = editor->Find(*table)->interleave_in) {
    defined.home = table;
  }
}

std::vector<const Table*> SequencesOwnedBy(const Editor& editor, TableId table) {
  std::vector<const Table*> objects = editor.UsersOf(table);
  std::erase_if(objects, [table](const Table* object) {
    return !object->sequence || object->sequence->owner_table != table;
  });
  return objects;
}

const Table* FindIdentitySequence(const Editor& editor, const Table& table, const Column& column) {
  for (const Table* owned : SequencesOwnedBy(editor, table.id)) {
    if (owned->sequence->identity && owned->sequence->owner_column == column.id) return owned;
  }
  return nullptr;
}

}  // namespace sql::define

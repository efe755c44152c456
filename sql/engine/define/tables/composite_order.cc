#include "sql/engine/define/tables/composite_order.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/rows/key_datum.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {
namespace {

absl::Status OrderIsInUse(const char* change, const char* noun, const std::string& name) {
  return Error(sqlstate::kFeatureNotSupported, "cannot ", change, " because ", noun, " ",
               Quoted(name), " depends on the order of its type");
}

class OrderAdapter {
 public:
  explicit OrderAdapter(Editor* editor) : editor_(*editor) {}

  absl::Status Run() {
    const std::vector<Table*> changed = editor_.Changed();
    for (const Table* object : changed) {
      const Table* const old = editor_.original().FindTable(object->id);
      const auto is_dropped = [object](const Column& column) {
        return !column.hidden && !object->FindColumn(column.id);
      };
      if (old != nullptr && std::ranges::any_of(old->columns, is_dropped))
        shrunk_.insert(OidOf(*old));
    }
    for (Table* const object : changed) {
      const Table* const old = editor_.original().FindTable(object->id);
      for (size_t i = 0; old != nullptr && i < object->columns.size(); ++i) {
        const Column& column = object->columns[i];
        const std::optional<size_t> before =
            column.type.definition ? old->FindColumn(column.id) : std::nullopt;
        if (before && old->columns[*before].type != column.type)
          RETURN_IF_ERROR(AdaptColumn(*old, i, object));
      }
    }
    return absl::OkStatus();
  }

 private:
  static constexpr char kAdding[] = "add an attribute without an order";
  static constexpr char kDropping[] = "drop the attribute";

  bool HasShrunk(const Type& type) const {
    return AnyNestedType(type,
                         [this](const Type& part) { return shrunk_.contains(IdentityOf(part)); });
  }

  absl::Status AdaptColumn(const Table& old, size_t position, Table* object) {
    const Type& type = object->columns[position].type;
    if (object->kind == Table::Kind::kRange && !IsKeyType(type))
      return OrderIsInUse(kAdding, "range type", object->name);
    const auto reorders_bounds = [this](const Type& part) {
      return HasBounds(part.id) && HasShrunk(part);
    };
    if (!object->is_type() && AnyNestedType(type, reorders_bounds))
      return OrderIsInUse(kDropping, "a range in", object->name);
    for (Index& index : object->indexes) {
      if (!HasKeyColumn(index, position) || old.FindIndex(index.id) == nullptr) continue;
      if (!IsKeyType(type) && NeedsDefinition(type.id))
        return OrderIsInUse(kAdding, "index", index.name);
      if (!HasShrunk(type)) {
        if (type.id == TypeId::kRecord || HasBounds(type.id)) AddLibraries(*object, &index);
        continue;
      }
      // Change streams and children name a row by its primary key. Rows stay in their partitions.
      if (&index == &object->primary() || (index.unique && object->partition))
        return OrderIsInUse(kDropping, "key", index.name);
      // The build reads the rows, and its error may show one.
      RETURN_IF_ERROR(editor_.rights().RequireOwner(old));
      RenewIndex(object, &index);
    }
    return absl::OkStatus();
  }

  // A new attribute may have a collation. No entry depends on that yet.
  void AddLibraries(const Table& table, Index* index) const {
    if (!editor_.context().Allows(runtime::feature::kKeyLibraries)) return;
    for (const KeyLibrary& library : CurrentLibrariesOf(editor_.catalog(), table, *index)) {
      const auto is_same = [&library](const KeyLibrary& known) {
        return known.kind == library.kind && known.part == library.part;
      };
      if (std::ranges::none_of(index->libraries, is_same)) index->libraries.push_back(library);
    }
  }

  Editor& editor_;
  std::set<uint32_t> shrunk_;  // The composite types and tables that have lost a column.
};

}  // namespace

absl::Status AdaptOrdersToTypes(Editor* editor) { return OrderAdapter(editor).Run(); }

}  // namespace sql::define

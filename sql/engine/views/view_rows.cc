#include "sql/engine/views/view_rows.h"

#include <algorithm>
#include <iterator>

#include "runtime/base/check.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/plain_values.h"

namespace sql {
namespace {

Datum BlankOf(const Type& type) {
  if (type.array) return {};
  if (IsInteger(type.id) || IsRegistered(type.id)) return Number(0);
  switch (type.id) {
    case TypeId::kBoolean:
      return Datum(false);
    case TypeId::kReal:
    case TypeId::kDouble:
      return Datum(0.0);
    case TypeId::kChar:
      return Datum("");
    default:
      return {};
  }
}

ViewLookup::Objects LookUp(const Catalog& catalog, const ViewRequest& request) {
  if (request.lookup == nullptr) return std::nullopt;
  std::map<TableId, const Table*> by_id;
  for (const Datum& key : request.keys) {
    // A row may refer to the OID 0, but none has it as its own.
    if (request.lookup->column == "oid" && key.integer() == 0) continue;
    const ViewLookup::Objects some = request.lookup->find(catalog, key);
    if (!some) return std::nullopt;
    for (const Table* const object : *some) {
      if (object != nullptr) by_id[object->id] = object;
    }
  }
  std::vector<const Table*> found;
  found.reserve(by_id.size());
  for (const auto& [id, object] : by_id) found.push_back(object);
  return found;
}

}  // namespace

ViewRows::ViewRows(const Catalog* catalog, const ViewRequest* request)
    : catalog_(*catalog),
      request_(*request),
      view_(*request->view),
      wants_xmin_(HasCatalogXmin(view_) &&
                  (request->columns == nullptr ||
                   std::ranges::count(*request->columns, view_.columns.size() - 1) > 0)),
      found_(LookUp(*catalog, *request)) {
  for (const Column& column : view_.columns) {
    positions_.emplace(column.name, blank_.size());
    // The hidden column `tableoid` holds the view's own OID.
    const Datum blank = view_.schema == "information_schema" ? Datum() : BlankOf(column.type);
    blank_.push_back(column.hidden ? Number(OidOf(view_)) : blank);
  }
}

std::vector<const Table*> ViewRows::ListedSystemViews() const {
  std::vector<const Table*> views = found_.value_or(std::vector<const Table*>());
  std::erase_if(views, [](const Table* table) { return table->kind != Table::Kind::kSystemView; });
  if (found_) return views;
  for (const auto& view : catalog_.system_views()) views.push_back(view.get());
  return views;
}

std::vector<const Table*> ViewRows::ListedObjects() const {
  if (!found_) return catalog_.database_objects();
  std::vector<const Table*> objects = *found_;
  std::erase_if(objects, [this](const Table* table) {
    return table->kind == Table::Kind::kSystemView || table->database != catalog_.scope().database;
  });
  return objects;
}

bool ViewRows::Wants(std::string_view column) const {
  return request_.columns == nullptr || wants_xmin_ ||
         std::ranges::count(*request_.columns, positions_.at(column)) > 0;
}

// The catalog does not store who changed a row. So its xmin is a hash of its values, and of the
// revision of the object that it describes. As in PostgreSQL, new statistics do not change it.
Datum ViewRows::XminOf(const Row& row) const {
  constexpr uint64_t kFirstXid = 3;
  constexpr uint64_t kXids = (uint64_t{1} << 31) - kFirstXid;
  size_t hash = 0;
  for (size_t i = 0; i < row.size(); ++i) {
    const Column& column = view_.columns[i];
    if (row[i].is_null() || column.name == "reltuples" || column.name == "relpages" ||
        column.name == "relallvisible")
      continue;
    hash = ExtendKeyHash(hash + i, Hash(column.type, row[i]));
  }
  if (view_.columns.front().type.id == TypeId::kOid && !row.front().is_null()) {
    const auto oid = static_cast<uint32_t>(row.front().integer());
    const Object* object = FindObject(catalog_, oid).table;
    if (object == nullptr) object = catalog_.Find(ObjectId(oid));
    if (object != nullptr) hash = ExtendKeyHash(hash, MixBits(object->revision));
  }
  return Number(static_cast<int64_t>(kFirstXid + MixBits(hash) % kXids));
}

std::vector<Row> ViewRows::Take() {
  for (size_t i = 0; wants_xmin_ && i < rows_.size(); ++i) rows_[i].back() = XminOf(rows_[i]);
  return std::move(rows_);
}

void ViewRows::AddAll(std::vector<Row> rows) { std::ranges::move(rows, std::back_inserter(rows_)); }

void ViewRows::Add(std::initializer_list<Field> fields) {
  rows_.push_back(blank_);
  Amend(fields);
}

void ViewRows::Amend(std::initializer_list<Field> fields) {
  Row& row = rows_.back();
  for (const Field& field : fields) {
    const auto found = positions_.find(field.column);
    CHECK(found != positions_.end()) << view_.name << " has no column " << field.column;
    const bool is_vector = IsVector(view_.columns[found->second].type) && !field.value.is_null();
    row[found->second] = is_vector ? Datum(AsVector(field.value.array())) : field.value;
  }
}

ViewLookup::Objects ObjectWithOid(const Catalog& catalog, const Datum& oid) {
  if (oid.integer() == 0) return std::nullopt;  // The rows that refer to no object have this.
  return std::vector{FindObject(catalog, static_cast<uint32_t>(oid.integer())).table};
}

ViewLookup::Objects ObjectsNamed(const Catalog& catalog, const Datum& name) {
  std::vector<const Table*> found;
  for (const SchemaDefinition* const schema : catalog.schemas()) {
    found.insert(found.end(), {catalog.FindTable(schema->name, name.text()),
                               catalog.FindIndexOwner(schema->name, name.text()),
                               catalog.FindType(schema->name, name.text())});
  }
  return found;
}

Datum Numbers(const std::vector<int64_t>& values) {
  Array array;
  for (const int64_t value : values) array.elements.push_back(Number(value));
  return Datum(std::move(array));
}

}  // namespace sql

// UserOperator and UserCast: what CREATE OPERATOR and CREATE CAST define. They need level 3.
//
// Both stand for the call of a function. As in a Routine, types are kept as their OIDs.
#ifndef SQL_ENGINE_CATALOG_OBJECTS_USER_OPERATOR_H_
#define SQL_ENGINE_CATALOG_OBJECTS_USER_OPERATOR_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/types/span.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/object.h"

namespace sql {

// The function that an operator or a cast calls.
struct Callee {
  ObjectId routine = {};
  std::string built_in = {};  // The name of a built-in function, in place of `routine`.
  std::vector<uint32_t> arguments = {};

  bool empty() const { return routine == ObjectId() && built_in.empty(); }
};

// What the two kinds share.
struct CallingObject : Object {
  static bool HasKind(Kind kind) { return kind == Kind::kOperator || kind == Kind::kCast; }

  // The one or two operands of an operator, or the source and the target of a cast.
  std::vector<uint32_t> types = {};
  Callee function = {};
  // The routine, and the types, tables and extensions that bring the rest.
  std::vector<ObjectId> used = {};
};

struct UserOperator : CallingObject {
  static bool HasKind(Kind kind) { return kind == Kind::kOperator; }

  // A shell is an operator that another one has named, and that is not defined yet.
  bool is_shell() const { return function.empty(); }

  uint32_t result = 0;

  // The rest describes the operator to clients. The planner draws no conclusions from it.
  struct Link {
    ObjectId id = {};           // The operator may have been dropped.
    std::string built_in = {};  // The name of a built-in operator, in place of `id`.
  };
  Link commutator = {};
  Link negator = {};
  uint32_t restriction = 0;  // The OID of a SelectivityFunction, like the next.
  uint32_t join = 0;
  bool hashes = false;
  bool merges = false;
};

// All casts have the name "cast". They have no schema and no owner.
struct UserCast : CallingObject {
  static bool HasKind(Kind kind) { return kind == Kind::kCast; }

  uint32_t source() const { return types.front(); }
  uint32_t target() const { return types.back(); }

  // The letters are those of pg_cast.
  enum class Context : char { kImplicit = 'i', kAssignment = 'a', kExplicit = 'e' };
  enum class Method : char { kFunction = 'f', kInOut = 'i', kBinary = 'b' };
  Context context = Context::kExplicit;
  Method method = Method::kFunction;
};

// Returns the operators of a name in `schema`. An empty one means the search path, in its order.
std::vector<const UserOperator*> FindUserOperators(const Catalog& catalog, std::string_view schema,
                                                   std::string_view name);
// Whether any schema of the database has a user's operator of this name.
bool HasUserOperator(const Catalog& catalog, std::string_view name);

// One of PostgreSQL's functions that RESTRICT or JOIN can name.
struct SelectivityFunction {
  uint32_t oid;
  std::string_view name;

  bool is_for_joins() const { return name.ends_with("joinsel"); }
};
absl::Span<const SelectivityFunction> SelectivityFunctions();

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_USER_OPERATOR_H_

// Routine: a function, a procedure or an aggregate that a user has created. It needs level 2.
//
// Types are kept as their OIDs, as in pg_proc. A routine therefore follows ALTER TYPE and the
// changes of a table's row type without a change of its own.
#ifndef SQL_ENGINE_CATALOG_OBJECTS_ROUTINE_H_
#define SQL_ENGINE_CATALOG_OBJECTS_ROUTINE_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/engine/catalog/objects/definition.h"
#include "sql/engine/catalog/objects/object.h"

namespace sql {

// The OIDs of the types that only routines are declared with.
namespace pseudo_type {
inline constexpr uint32_t kRecord = 2249;
inline constexpr uint32_t kAnyArray = 2277;
inline constexpr uint32_t kVoid = 2278;
inline constexpr uint32_t kTrigger = 2279;
inline constexpr uint32_t kAnyElement = 2283;
inline constexpr uint32_t kAnyNonArray = 2776;
inline constexpr uint32_t kAnyEnum = 3500;
inline constexpr uint32_t kAnyRange = 3831;
inline constexpr uint32_t kAnyMultirange = 4537;
inline constexpr uint32_t kAnyCompatibleMultirange = 4538;
inline constexpr uint32_t kAnyCompatible = 5077;
inline constexpr uint32_t kAnyCompatibleArray = 5078;
inline constexpr uint32_t kAnyCompatibleNonArray = 5079;
inline constexpr uint32_t kAnyCompatibleRange = 5080;
}  // namespace pseudo_type

// Whether the arguments of each call decide what the type stands for.
bool IsPolymorphic(uint32_t type);
// Whether it is anycompatible or one of its relatives.
bool IsAnyCompatible(uint32_t type);
// These include the relatives of anycompatible.
bool IsAnyRange(uint32_t type);
bool IsAnyMultirange(uint32_t type);

// What higher floors derive from a routine, and keep for as long as it lives. Threads may share the
// list. A copy is empty.
class DerivedList {
 public:
  struct Item {
    virtual ~Item() = default;
    const Item* next = nullptr;
  };

  DerivedList() = default;
  DerivedList(const DerivedList& /*other*/) {}
  DerivedList& operator=(const DerivedList&) = delete;
  ~DerivedList();

  const Item* first() const { return first_.load(std::memory_order_acquire); }
  // Adds `item` if first() is still `seen`, and returns whether it did.
  bool AddBefore(const Item* seen, std::unique_ptr<Item> item) const;

 private:
  mutable std::atomic<const Item*> first_ = nullptr;
};

// ROWS of a function that returns a set, unless it is given.
inline constexpr float kDefaultRoutineRows = 1000;

// All of a routine that CREATE OR REPLACE replaces. The letters of its enums are pg_proc's.
struct RoutineBody {
  enum class Form : char { kFunction = 'f', kProcedure = 'p', kAggregate = 'a' };
  enum class Language : char { kSql = 's', kPlpgsql = 'p', kInternal = 'i' };
  enum class Volatility : char { kImmutable = 'i', kStable = 's', kVolatile = 'v' };
  enum class Parallel : char { kSafe = 's', kRestricted = 'r', kUnsafe = 'u' };

  struct Parameter {
    enum class Mode : char { kIn = 'i', kOut = 'o', kInOut = 'b', kVariadic = 'v', kTable = 't' };

    std::string name;  // May be empty.
    Mode mode = Mode::kIn;
    uint32_t type = 0;  // For kVariadic, the type of the array.
    Definition default_value = {};

    bool is_input() const { return mode != Mode::kOut && mode != Mode::kTable; }
    bool is_output() const { return mode != Mode::kIn && mode != Mode::kVariadic; }
  };

  // A SET clause.
  struct Setting {
    std::string name;
    std::string value;
  };

  // A function that an aggregate calls.
  struct Support {
    ObjectId routine = {};
    std::string built_in = {};  // The name of a function of pg_catalog, in place of `routine`.

    bool empty() const { return routine == ObjectId() && built_in.empty(); }
  };
  struct Aggregate {
    Support transition = {};
    Support final = {};
    uint32_t state_type = 0;
    std::optional<std::string> initial_state = {};
    bool final_extra = false;  // The final function also gets a null for each argument.
    Support inverse = {};      // It takes a row out of the state. Only the moving mode has one.
  };

  Form form = Form::kFunction;
  Language language = Language::kSql;  // kInternal for an aggregate or a range constructor.
  std::vector<Parameter> parameters = {};
  // With output parameters it is the type of the only one, or else `record`. That of a procedure is
  // `record` if it has any, and otherwise `void`.
  uint32_t result = pseudo_type::kVoid;
  bool returns_set = false;

  std::string source = {};  // The body as a string.
  // The statements of a body in the SQL standard's form. They replace `source`.
  std::optional<std::vector<Definition>> statements = {};
  bool atomic = false;  // They stand in BEGIN ATOMIC, unlike a lone RETURN.
  Aggregate aggregate = {};
  Aggregate moving = {};  // The mode for a window frame that loses rows, if any. It needs level 3.

  Volatility volatility = Volatility::kVolatile;
  bool strict = false;
  bool security_definer = false;
  std::vector<Setting> settings = {};
  // These only describe the routine to clients.
  bool leakproof = false;
  Parallel parallel = Parallel::kUnsafe;
  float cost = 100;
  float rows = 0;

  // The types, tables and extensions that bring the types of the signature. Sorted.
  std::vector<ObjectId> used_types = {};

  // With the schema and the name, these identify the routine.
  std::vector<uint32_t> InputTypes() const;
  // The users' functions that an aggregate calls. Sorted.
  std::vector<ObjectId> SupportRoutines() const;
  bool is_variadic() const;
  // Whether CREATE TYPE has made it, for a range type or a multirange type (range_parts.h).
  bool is_range_constructor() const;
};

struct Routine : Object, RoutineBody {
  static bool HasKind(Kind kind) { return kind == Kind::kRoutine; }

  // Returns the objects that the definition refers to by id, each once.
  std::vector<ObjectId> UsedObjects() const;

  DerivedList functions = {};  // See sql/engine/expression/routine_function.h.
};

// Calls visit(definition) for the defaults and the resolved statements of a routine.
template <typename AnyRoutine, typename Visit>
void ForEachDefinitionOfRoutine(AnyRoutine& routine, const Visit& visit) {
  for (auto& parameter : routine.parameters) {
    if (!parameter.default_value.empty()) visit(parameter.default_value);
  }
  if (!routine.statements) return;
  for (auto& statement : *routine.statements) visit(statement);
}

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_ROUTINE_H_

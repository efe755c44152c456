// PgTree: PostgreSQL's own parse tree of a text, as libpg_query gives it.
//
// The tree consists of the library's C structs (pg_query.pb-c.h) in an arena that PgTree owns, so a
// small statement costs two allocations here. convert.h converts it to our tree.
#ifndef SQL_ENGINE_SYNTAX_SCANNING_PG_TREE_H_
#define SQL_ENGINE_SYNTAX_SCANNING_PG_TREE_H_

#include <pg_query/pg_query.pb-c.h>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace sql::syntax {

// An allocator that frees all its memory at once.
class Arena {
 public:
  Arena() = default;
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;

  void* Allocate(size_t bytes);
  // Returns an allocator for the library's functions. Its free() does nothing.
  ProtobufCAllocator* allocator() { return &allocator_; }

 private:
  std::vector<std::unique_ptr<char[]>> blocks_;
  char* next_ = nullptr;
  size_t left_ = 0;
  ProtobufCAllocator allocator_{
      .alloc = [](void* arena,
                  size_t bytes) { return static_cast<Arena*>(arena)->Allocate(bytes); },
      .free = [](void*, void*) {},
      .allocator_data = this,
  };
};

class PgTree {
 public:
  // Fails with 42601 or 0A000, with PostgreSQL's message and the position in bytes.
  static absl::StatusOr<PgTree> Parse(const std::string& text);

  absl::Span<PgQuery__RawStmt* const> statements() const { return {root_->stmts, root_->n_stmts}; }

 private:
  PgTree() : arena_(std::make_unique<Arena>()) {}

  std::unique_ptr<Arena> arena_;
  PgQuery__ParseResult* root_ = nullptr;
};

// Turns an expression back into equivalent text, in PostgreSQL's own spelling.
absl::StatusOr<std::string> TextOf(PgQuery__Node* expression);

// Fails with 54001 if the text is nested deeply enough to exhaust the stack, which the library does
// not check. An accepted statement is at most a few thousand levels deep.
absl::Status CheckNesting(const std::string& text);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_SCANNING_PG_TREE_H_

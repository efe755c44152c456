// Walks PostgreSQL's parse tree by reflection, without a case for each kind of node.
#ifndef SQL_ENGINE_SYNTAX_SCANNING_TREE_WALK_H_
#define SQL_ENGINE_SYNTAX_SCANNING_TREE_WALK_H_

#include <pg_query/pg_query.pb-c.h>

#include <cstdint>
#include <vector>

#include "absl/types/span.h"

namespace sql::syntax {

// Returns the member at an offset that the message's descriptor gives.
template <typename T>
T& MemberAt(ProtobufCMessage* message, size_t offset) {
  return *reinterpret_cast<T*>(reinterpret_cast<char*>(message) + offset);  // NOLINT: reflection.
}

// Returns null unless the message is a Node, the union of all kinds of node.
inline PgQuery__Node* AsNode(ProtobufCMessage* message) {
  return message->descriptor == &pg_query__node__descriptor ? &MemberAt<PgQuery__Node>(message, 0)
                                                            : nullptr;
}

inline std::vector<ProtobufCMessage*> ChildrenOf(ProtobufCMessage* message) {
  std::vector<ProtobufCMessage*> children;
  const ProtobufCMessageDescriptor& type = *message->descriptor;
  for (const ProtobufCFieldDescriptor& field : absl::MakeSpan(type.fields, type.n_fields)) {
    if (field.type != PROTOBUF_C_TYPE_MESSAGE) continue;
    if (field.label == PROTOBUF_C_LABEL_REPEATED) {
      auto* const first = MemberAt<ProtobufCMessage**>(message, field.offset);
      children.insert(children.end(), first,
                      first + MemberAt<size_t>(message, field.quantifier_offset));
    } else if ((field.flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0 ||
               MemberAt<uint32_t>(message, field.quantifier_offset) == field.id) {
      children.push_back(MemberAt<ProtobufCMessage*>(message, field.offset));
    }
  }
  std::erase(children, nullptr);
  return children;
}

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_SCANNING_TREE_WALK_H_

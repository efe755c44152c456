#include "sql/extensions/xml/xml_parser.h"

#include <libxml/SAX2.h>
#include <libxml/parser.h>
#include <libxml/parserInternals.h>
#include <libxml/xmlmemory.h>
#include <libxml/xpath.h>
#include <libxml/xpathInternals.h>
#include <unicode/utf8.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/xml/xml.h"

namespace sql {
namespace {

void IgnoreXmlMessage(void* /*context*/, const char* /*format*/, ...) {}

constexpr char kInvalidXmlDocument[] = "2200M", kInvalidXmlContent[] = "2200N";
// Steps that allocate nothing cannot be interrupted. This many take about a second.
constexpr uint64_t kXpathStepsMax = 50'000'000;

template <typename T>
using XmlOwner = std::unique_ptr<T, void (*)(T*)>;

const xmlChar* ToLibxml(const std::string& text) {
  return reinterpret_cast<const xmlChar*>(text.c_str());
}
absl::string_view FromLibxml(const xmlChar* text) {
  return absl::NullSafeStringView(reinterpret_cast<const char*>(text));
}

constinit thread_local xmlXPathContext* running_xpath = nullptr;
constinit thread_local xmlParserCtxt* running_parser = nullptr;

// Unlike xmlStopParser(), this frees no input, so it is safe at any point of the parser.
void StopParserIfInterrupted() {
  if (running_parser == nullptr || !runtime::Interrupted()) return;
  running_parser->instate = XML_PARSER_EOF;
  running_parser->disableSAX = 1;
}

// The library has no callback for interrupts, so its allocations check for them, and thus for the
// statement's memory. An interrupt uses up a search's steps.
void* AllocateForLibxml(size_t bytes) {
  StopParserIfInterrupted();
  if (running_xpath != nullptr && runtime::Interrupted()) running_xpath->opCount = kXpathStepsMax;
  return std::malloc(bytes);
}

// The library's own concat() takes quadratic time and any amount of memory in a single step.
void ConcatInXpath(xmlXPathParserContext* call, int arguments) {
  std::vector<std::string> parts;  // The last comes first.
  for (size_t bytes = 0; arguments > 0; --arguments) {
    const XmlOwner<xmlChar> part(xmlXPathPopString(call), [](xmlChar* own) { xmlFree(own); });
    bytes += parts.emplace_back(FromLibxml(part.get())).size();
    if (bytes > kValueBytesMax || runtime::Interrupted()) {
      call->context->opCount = kXpathStepsMax;
      xmlXPathErr(call, XPATH_OP_LIMIT_EXCEEDED);
      return;
    }
  }
  if (parts.size() < 2) xmlXPathErr(call, XPATH_INVALID_ARITY);
  valuePush(call, xmlXPathNewString(ToLibxml(absl::StrJoin(parts.rbegin(), parts.rend(), ""))));
}

xmlXPathFunction FindOwnXpathFunction(void* /*data*/, const xmlChar* name, const xmlChar* uri) {
  return uri == nullptr && FromLibxml(name) == "concat" ? ConcatInXpath : nullptr;
}

XmlOwner<xmlXPathObject> EvaluateXpath(const std::string& path, xmlXPathContext* context) {
  const runtime::SelfContained searching;
  context->opLimit = kXpathStepsMax;
  xmlXPathRegisterFuncLookup(context, FindOwnXpathFunction, nullptr);
  running_xpath = context;
  XmlOwner<xmlXPathObject> found(xmlXPathEval(ToLibxml(path), context), xmlXPathFreeObject);
  running_xpath = nullptr;
  return found;
}

// The handlers belong to the thread. Without them, the library would print its errors.
void PrepareLibxml() {
  [[maybe_unused]] static const bool kPrepared = [] {
    xmlMemSetup(xmlFree, AllocateForLibxml, xmlRealloc, xmlMemStrdup);
    xmlInitParser();
    xmlSetExternalEntityLoader([](const char*, const char*, xmlParserCtxt* parser) {
      return xmlNewStringInputStream(parser, reinterpret_cast<const xmlChar*>(""));
    });
    return true;
  }();
  xmlSetStructuredErrorFunc(nullptr, [](void*, auto*) {});
  xmlSetGenericErrorFunc(nullptr, IgnoreXmlMessage);
}

struct ParsedXml {
  XmlOwner<xmlDoc> tree;
  bool has_valid_namespaces = false;
};

// The library walks through an element's attributes to append one. So it gets a few at a time, for
// a temporary child, and they move from there to the end of the element's list.
void StartXmlElement(void* context, const xmlChar* name, const xmlChar* prefix, const xmlChar* uri,
                     int namespace_count, const xmlChar** namespaces, int attribute_count,
                     int defaulted, const xmlChar** attributes) {
  constexpr int kBatch = 256, kPointersPerAttribute = 5;
  const auto* const parser = static_cast<xmlParserCtxt*>(context);
  const int written = attribute_count - defaulted;
  xmlSAX2StartElementNs(context, name, prefix, uri, namespace_count, namespaces,
                        std::min(written, kBatch), 0, attributes);
  if (written <= kBatch || parser->disableSAX != 0) return;
  xmlNode* const element = parser->node;
  xmlAttr* last = element->properties;
  while (last != nullptr && last->next != nullptr) last = last->next;
  for (int done = kBatch; done < written && parser->disableSAX == 0; done += kBatch) {
    xmlSAX2StartElementNs(context, name, prefix, uri, 0, nullptr, std::min(written - done, kBatch),
                          0, attributes + (ptrdiff_t{done} * kPointersPerAttribute));
    xmlNode* const child = parser->node;
    if (child == element || last == nullptr) return;  // The library has failed, and says so.
    xmlSAX2EndElementNs(context, name, prefix, uri);
    for (last->next = std::exchange(child->properties, nullptr); last->next != nullptr;) {
      last->next->prev = last;
      last = last->next;
      last->parent = element;
    }
    xmlUnlinkNode(child);
    xmlFreeNode(child);
  }
}

// Makes the parser check the text without building a tree. It then hardly allocates.
void BuildNoXmlTree(xmlSAXHandler* handler) {
  handler->startElementNs = [](void*, auto...) { StopParserIfInterrupted(); };
  handler->endElementNs = nullptr;
  handler->characters = handler->ignorableWhitespace = handler->cdataBlock = nullptr;
  handler->comment = nullptr;
  handler->processingInstruction = nullptr;
}

// The parser goes on after an error, so its last one may be only a consequence.
void KeepFirstXmlError(void* /*context*/, xmlError* error) {
  auto* const first = static_cast<std::string*>(running_parser->_private);
  const absl::string_view why =
      absl::StripAsciiWhitespace(absl::NullSafeStringView(error->message));
  if (first->empty() && (error->level == XML_ERR_FATAL || error->code == XML_ERR_NO_MEMORY))
    *first = absl::StrCat("line ", error->line, ": ", CheckText(why).ok() ? why : "");
}

// This is the parser that PostgreSQL uses. The library's push parser accepts other texts, and
// gives other values. Content is parsed inside an added element.
absl::StatusOr<ParsedXml> ParseWithLibxml(absl::string_view text, bool document, bool wants_tree) {
  PrepareLibxml();
  std::string wrapped;
  if (!document) {
    absl::string_view body = text;
    XmlDeclaration::Take(&body);
    wrapped =
        absl::StrCat(text.substr(0, text.size() - body.size()), "<content>", body, "</content>");
    text = wrapped;
  }
  std::string error;
  const XmlOwner<xmlParserCtxt> parser(xmlNewParserCtxt(), xmlFreeParserCtxt);
  parser->_private = &error;
  parser->sax->serror = KeepFirstXmlError;
  parser->sax->startElementNs = StartXmlElement;
  // The library limits the growth of entities only while it replaces them in a tree.
  if (!wants_tree && !absl::StrContains(text, "<!ENTITY")) BuildNoXmlTree(parser->sax);
  running_parser = parser.get();
  XmlOwner<xmlDoc> tree(
      xmlCtxtReadMemory(parser.get(), text.data(), static_cast<int>(text.size()), nullptr, nullptr,
                        XML_PARSE_NOENT | XML_PARSE_NONET | XML_PARSE_IGNORE_ENC),
      xmlFreeDoc);
  running_parser = nullptr;
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (tree != nullptr && parser->disableSAX == 0)
    return ParsedXml{std::move(tree), parser->nsWellFormed != 0};
  return SqlError({.sqlstate = document ? kInvalidXmlDocument : kInvalidXmlContent,
                   .message = document ? "invalid XML document" : "invalid XML content",
                   .detail = std::move(error)});
}

absl::Status AppendXmlNode(xmlNode* node, std::string* out) {
  if (node->type == XML_ATTRIBUTE_NODE || node->type == XML_TEXT_NODE ||
      node->type == XML_NAMESPACE_DECL) {
    const XmlOwner<xmlChar> text(xmlXPathCastNodeToString(node),
                                 [](xmlChar* own) { xmlFree(own); });
    return AppendEscapedXml(FromLibxml(text.get()), out);
  }
  // A copy declares the namespaces that the node inherits.
  const XmlOwner<xmlNode> copy(node->type == XML_ELEMENT_NODE ? xmlCopyNode(node, 1) : nullptr,
                               xmlFreeNode);
  const XmlOwner<xmlBuffer> buffer(xmlBufferCreate(), xmlBufferFree);
  xmlNodeDump(buffer.get(), nullptr, copy != nullptr ? copy.get() : node, 0, 0);
  return AppendLimited(out, {FromLibxml(xmlBufferContent(buffer.get()))});
}

absl::StatusOr<Array> ValuesOfXpathResult(const xmlXPathObject& found) {
  if (found.type != XPATH_NODESET) {
    std::string text;
    if (found.type == XPATH_BOOLEAN) text = found.boolval != 0 ? "true" : "false";
    if (found.type == XPATH_NUMBER) text = ToText(kDoubleType, Datum(found.floatval), {});
    if (found.type == XPATH_STRING)
      RETURN_IF_ERROR(AppendEscapedXml(FromLibxml(found.stringval), &text));
    return Array{{Datum(std::move(text))}};
  }
  ArrayBuilder values;
  for (int i = 0; found.nodesetval != nullptr && i < found.nodesetval->nodeNr; ++i) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    std::string text;
    RETURN_IF_ERROR(AppendXmlNode(found.nodesetval->nodeTab[i], &text));
    RETURN_IF_ERROR(values.Add(Datum(std::move(text))));
  }
  return values.Finish();
}

}  // namespace

absl::Status CheckXml(absl::string_view text, bool document) {
  // Only a document can have a DTD, but every document counts as content.
  if (!document && absl::StrContains(text, "<!DOCTYPE") &&
      ParseWithLibxml(text, /*document=*/true, /*wants_tree=*/false).ok())
    return absl::OkStatus();
  return ParseWithLibxml(text, document, /*wants_tree=*/false).status();
}

absl::StatusOr<Array> SearchXml(const std::string& path, absl::string_view document,
                                const XmlNamespaces& namespaces) {
  if (path.empty()) return SqlError("22000", "empty XPath expression");
  ASSIGN_OR_RETURN(const ParsedXml parsed,
                   ParseWithLibxml(document, /*document=*/true, /*wants_tree=*/true));
  if (!parsed.has_valid_namespaces)
    return SqlError(kInvalidXmlDocument, "the XML document has an invalid namespace");
  const XmlOwner<xmlXPathContext> context(xmlXPathNewContext(parsed.tree.get()),
                                          xmlXPathFreeContext);
  context->node = reinterpret_cast<xmlNode*>(parsed.tree.get());
  for (const auto& [prefix, uri] : namespaces) {
    if (xmlXPathRegisterNs(context.get(), ToLibxml(prefix), ToLibxml(uri)) != 0)
      return SqlError(sqlstate::kInvalidParameter, "an XML namespace needs a name");
  }
  const XmlOwner<xmlXPathObject> found = EvaluateXpath(path, context.get());
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (context->opCount >= kXpathStepsMax)
    return SqlError(sqlstate::kLimitExceeded, "the XPath expression takes too many steps or bytes");
  if (found == nullptr) return SqlError(sqlstate::kInvalidParameter, "invalid XPath expression");
  return ValuesOfXpathResult(*found);
}

std::string XmlNameOf(absl::string_view identifier, bool fully) {
  std::string name;
  for (size_t end = 0; end < identifier.size();) {
    const size_t start = end;
    UChar32 code = 0;
    U8_NEXT_UNSAFE(identifier, end, code);
    const std::string character(identifier.substr(start, end - start));
    const bool reserved = (code == ':' && (fully || start == 0)) ||
                          identifier.substr(start, 2) == "_x" ||
                          (fully && start == 0 && absl::StartsWithIgnoreCase(identifier, "xml"));
    const bool valid = xmlValidateName(ToLibxml(start == 0 ? character : "a" + character), 0) == 0;
    name += valid && !reserved ? character : absl::StrFormat("_x%04X_", code);
  }
  return name;
}

}  // namespace sql

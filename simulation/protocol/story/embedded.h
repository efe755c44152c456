// The files that stories need at run time. embed.cmake compiles them in.
#ifndef SIMULATION_PROTOCOL_STORY_EMBEDDED_H_
#define SIMULATION_PROTOCOL_STORY_EMBEDDED_H_

namespace simulation::embedded {

extern const char kProtocol[];  // docs/internals/protocol.md, and then protocol_sql.md.
extern const char kMoments[];   // moments.txt.
extern const char kPage[];      // page/page.html.
extern const char kStyle[];     // page/page.css.
extern const char kPlayer[];    // The modules of page/, one after the other.

}  // namespace simulation::embedded

#endif  // SIMULATION_PROTOCOL_STORY_EMBEDDED_H_

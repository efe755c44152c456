// Writes the history in the form that the charts and the heat map of the page read.
#ifndef SERVER_CONSOLE_HISTORY_JSON_H_
#define SERVER_CONSOLE_HISTORY_JSON_H_

#include <nlohmann/json_fwd.hpp>
#include <vector>

#include "server/monitor/history.h"

namespace server {

// Returns an object for each frame, with "time" and "step" in milliseconds, and "nodes", which has
// the values of Figures() for each node.
nlohmann::json FiguresToJson(const std::vector<History::FramePtr>& frames);

// Returns an object for each frame, with "time", "step", "requests" and "writes". The last two have
// a character for each cell of `rows`: the code 40 + n stands for a rate of (2^(n/4) - 1) / 4.
nlohmann::json HeatToJson(const std::vector<History::FramePtr>& frames, const Heat& rows);

}  // namespace server

#endif  // SERVER_CONSOLE_HISTORY_JSON_H_

// The cycles of one window, by class, the shortest of each; every class is decided, none runs out of time.
//
// Classes are Adya's, in the order of their gravity: G0 (ww alone), G1c (ww and wr), G-single (one rw), G-nonadjacent
// (several rw, no two in a row), G2-item (rw at will). Each exists plain, with process edges, and with real time.
//
// What is decided: for every strongly connected component, the gravest classes in it; a milder one only where no graver
// one of the same or a weaker order is there, since whatever forbids the milder forbids the graver as well. (Whether a
// component holds a milder cycle too is an NP-hard question for some classes, and nobody's question.) Plain G0, G1c and
// G-single are decided in any case.
#pragma once

#include "checker/cycles/graph.h"

namespace ordeal::cycles {

enum class Class : std::uint8_t { g0, g1c, g_single, g_nonadjacent, g2_item };
enum class Level : std::uint8_t { plain, process, realtime };
inline constexpr std::uint8_t kClasses = 5, kLevels = 3;
std::string anomaly_name(Class kind, Level level);  // "G-single-realtime"

struct Step {
  std::uint32_t from = 0, to = 0;  // places
  Relation relation = Relation::ww;
};
struct Cycle {
  Class kind = Class::g0;
  Level level = Level::plain;
  std::vector<Step> steps;  // each begins where the one before ends, the last ends where the first begins
};

// What a cycle is by its steps alone. Wants at least one data dependency.
std::pair<Class, Level> classify(const std::vector<Step>& steps);

// `graph` holds the window that begins at place `low`.
std::vector<Cycle> find_cycles(const Graph& graph, std::uint32_t low);

}  // namespace ordeal::cycles

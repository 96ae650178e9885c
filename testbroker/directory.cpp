#include "testbroker/directory.h"

#include <fmt/format.h>
#include <sys/file.h>

#include <cstdlib>

#include "broker/real/config_file.h"

namespace ordeal::testbroker {
namespace {

namespace fs = std::filesystem;

Failure unwritable(const fs::path& path, const std::string& reason) {
  return {Blame::cluster, fmt::format("cannot store data in {}: {}", path.string(), reason),
          "give a writable directory with --data"};
}

}  // namespace

Directory::Directory(const Options& options) {
  if (!options.data.empty()) {
    lock(options);
    return;
  }
  const char* const given = std::getenv("TMPDIR");
  const fs::path parent = fs::absolute(given != nullptr && *given != '\0' ? given : "/tmp");
  std::string pattern = parent / "ordeal-broker-XXXXXX";
  if (::mkdtemp(pattern.data()) == nullptr) throw unwritable(parent, std::strerror(errno));
  path_ = pattern;
}

Directory::~Directory() {
  std::error_code error;
  if (is_temporary()) fs::remove_all(path_, error);
  if (error) warn(fmt::format("{} was not deleted: {}", path_.string(), error.message()));
}

std::string Directory::of_node(NodeId node, const char* suffix) const {
  return path_ / fmt::format("node-{}{}", node, suffix);
}

void Directory::lock(const Options& options) {
  path_ = fs::absolute(options.data);
  std::error_code error;
  fs::create_directories(path_, error);
  if (error) throw unwritable(path_, error.message());
  lock_ = nemesis::Fd(::open((path_ / "lock").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0666));
  if (!lock_) throw unwritable(path_, std::strerror(errno));
  if (::flock(lock_.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) throw unwritable(path_, std::strerror(errno));
    throw Failure(Blame::cluster, "another broker uses " + path_.string(),
                  "stop it, or give another directory with --data");
  }
  NodeId before = 0;
  for (NodeId node = 1; node <= kNodesMax; ++node) before += fs::exists(of_node(node, ""), error) ? 1 : 0;
  if (before != 0 && before != options.nodes) {
    throw usage(
        fmt::format("{} has the data of a {}-node cluster, but --nodes is {}", path_.string(), before, options.nodes),
        fmt::format("use --nodes {}, or another directory", before));
  }
  for (NodeId node = 1; node <= options.nodes; ++node) refuse_foreign_files(node);
}

// Every start overwrites the settings and the log beside a node's data, so they must be those of an earlier start.
void Directory::refuse_foreign_files(NodeId node) const {
  std::error_code error;
  const auto is_ours = [&](const std::string& file) {
    const std::string mark = fmt::format("cluster.id={}\n", kClusterId);
    return fs::is_regular_file(file, error) && real::read_text_file(file).value_or("").contains(mark);
  };
  const bool has_started = is_ours(of_node(node, ".properties")) || is_ours(of_node(node, "/meta.properties"));
  for (const std::string& file : {of_node(node, ".properties"), of_node(node, ".log")}) {
    if (fs::is_symlink(file, error) || (fs::exists(file, error) && !has_started)) {
      throw usage(file + " was not written by this command and would be overwritten",
                  "move it, or name another directory with --data");
    }
  }
}

}  // namespace ordeal::testbroker

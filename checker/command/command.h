// What ordeal-check does, by what it is given: trials and their histories, or any history with a model.
// Both parse their own options and return the exit code: 0 pass, 1 violation, 2 unknown, 3 damaged or missing, 64 bad usage.
#pragma once

namespace ordeal::command {

int judge_trial(int argc, char** argv);
int judge_operations(int argc, char** argv);
int watch(int argc, char** argv);          // --watch FOLDER [--promised=PROPERTY,...]
// --figures [--quick] [--write=FOLDER] [--only-written], or one part alone: --transactions, --model-case=N, --live, --curves, --recorded=FOLDER, --log=OPERATIONS
int print_figures(int argc, char** argv);

}  // namespace ordeal::command

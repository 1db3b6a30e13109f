// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

// Without optimization, natsctl spends a third of its time in these classes. The development build compiles them
// once, with optimization. libstdc++ does the same for std::string, but only up to C++20.
extern template class std::basic_string<char>;
extern template class std::vector<std::string>;

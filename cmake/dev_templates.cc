// SPDX-License-Identifier: Apache-2.0
#include "cmake/dev_templates.h"

#include <regex>
#include <set>
#include <string_view>

template class std::basic_string<char>;
template class std::vector<std::string>;

// Other files compile these too, but the linker prefers these copies.
template class std::basic_string_view<char>;
template class std::set<std::string>;
template class std::basic_regex<char>;
template bool std::regex_search(std::string::const_iterator,
                                std::string::const_iterator,
                                std::smatch&,
                                const std::regex&,
                                std::regex_constants::match_flag_type);

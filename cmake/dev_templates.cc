// SPDX-License-Identifier: Apache-2.0
#include "cmake/dev_templates.h"

template class std::basic_string<char>;
template class std::vector<std::string>;

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

// Formats protocol lines that are sent rarely, so that returning a string is cheap enough.
namespace broker {

std::string err_line(std::string_view text);  // "-ERR 'text'\r\n"
// "INFO {...} \r\n", with a space before CRLF as in nats-server.
std::string info_line(std::string_view json);
std::string connect_line(std::string_view json);  // "CONNECT {...}\r\n"

// Returns "RS+ account subject\r\n" or, with a queue, "RS+ account subject queue weight\r\n". Here
// and below, the account is omitted if it is empty, as required on dedicated routes.
std::string rs_plus_line(std::string_view account,
                         std::string_view subject,
                         std::string_view queue,
                         std::int64_t weight);

// Returns "A- account\r\n": notifies a gateway that there is no interest in this account.
std::string a_minus_line(std::string_view account);

// "RS- account subject[ queue]\r\n"
std::string rs_minus_line(std::string_view account,
                          std::string_view subject,
                          std::string_view queue);

// Format leaf node interest from the cluster `origin` for sending over a route:
//   "LS+ origin account subject[ queue weight]" or "LS- [origin ]account subject[ queue]"
// Each line ends with CRLF.
std::string routed_ls_plus_line(std::string_view origin,
                                std::string_view account,
                                std::string_view subject,
                                std::string_view queue,
                                std::int64_t weight);
std::string routed_ls_minus_line(std::string_view origin,
                                 std::string_view account,
                                 std::string_view subject,
                                 std::string_view queue);

// For leaf nodes and hubs: "LS+ subject[ queue weight]\r\n", "LS- subject[ queue]\r\n".
std::string ls_plus_line(std::string_view subject, std::string_view queue, std::int64_t weight);
std::string ls_minus_line(std::string_view subject, std::string_view queue);

}  // namespace broker

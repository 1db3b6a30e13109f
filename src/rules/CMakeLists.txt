module(rules DEPENDS base nats findings)

# Embeds the rules in the binary; a change reruns CMake. Split into pieces, because compilers limit
# the length of one literal.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS rules.yaml)
file(READ rules.yaml text)
string(LENGTH "${text}" length)
set(at 0)
while(at LESS length)
  string(SUBSTRING "${text}" ${at} 8000 piece)
  string(APPEND BUILT_IN_RULES "    + R\"rules(${piece})rules\"\n")
  math(EXPR at "${at} + 8000")
endwhile()
configure_file(built_in.cc.in ${CMAKE_BINARY_DIR}/generated/rules/built_in.cc @ONLY)
target_sources(rules PRIVATE ${CMAKE_BINARY_DIR}/generated/rules/built_in.cc)

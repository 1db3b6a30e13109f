name: Toolchain
description: Puts the required GCC, CMake and Node.js first in the PATH. Those of Debian and of the runners are too old.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39  # v3.2.1
      with: { init-shell: none }
    - run: .ci/toolchain >>"$GITHUB_PATH"
      shell: bash

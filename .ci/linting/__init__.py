# SPDX-License-Identifier: BSD-3-Clause
"""The checkers and the result cache of .ci/lint."""

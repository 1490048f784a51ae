# SPDX-License-Identifier: BSD-3-Clause
"""Generates pairs of schemas from a seed, as C++ types and as a model. `schema_pairs.py SEED` prints the header of schema_app.cpp."""
import copy
import dataclasses
import json
import random
import sys

SCALARS = ["int", "unsigned", "float", "std::int64_t", "double", "bool", "std::string"]
SAME_WIDTH = {"int": "float", "unsigned": "int", "float": "unsigned", "std::int64_t": "double", "double": "std::int64_t",
              "bool": "std::uint8_t", "std::string": "std::vector<int>"}
SHAPES = {"nested": "{}", "list": "std::vector<{}>", "map": "std::map<std::string, {}>"}
CHANGES = ["append", "append", "append", "retype", "swap", "insert", "replace"]


@dataclasses.dataclass
class Field:
    name: str
    type: str  # A scalar, or the shape in which it holds the struct of the next level.
    default: object = None


def any_scalar(rng, scalar):
    number = rng.randrange(1, 200)
    special = {"bool": number % 2 == 0, "std::string": f"text {number}", "std::vector<int>": [number], "float": number / 4, "double": number / 8}
    return special.get(scalar, number)


class Pair:
    """Two releases of three structs, each of which holds the next."""

    def __init__(self, rng, index):
        self.rng, self.name, self.change, self.field_count = rng, f"pair{index}", CHANGES[index], 0
        old = [[self.new_field() for _ in range(rng.randint(2, 3))] for _ in range(3)]
        for level, shape in enumerate([list(SHAPES)[index % 3], rng.choice(list(SHAPES))]):
            old[level].insert(rng.randint(0, 2), Field("inner", shape))
        new = copy.deepcopy(old)
        self.releases = {1: old, 2: new}
        self.culprit = None  # An error must name this type and field.
        if self.change == "append":
            for level in {index, rng.randint(1, 2)}:
                new[level] += [self.new_field() for _ in range(rng.randint(1, 2))]
        else:
            self.break_level(rng.randrange(3))

    def new_field(self, scalar=None):
        self.field_count += 1
        scalar = scalar or self.rng.choice(SCALARS)
        return Field(f"field{self.field_count}", scalar, any_scalar(self.rng, scalar))

    def break_level(self, level):
        """Keeps the layout where it can, because such changes are the hardest to notice."""
        old, new = self.releases[1][level], self.releases[2][level]
        first, second = sorted(self.rng.sample([index for index, field in enumerate(old) if field.type in SCALARS], 2))
        victim = old[first]
        self.culprit = f"level{level}.{victim.name}"
        if self.change == "retype":
            new[first] = dataclasses.replace(self.new_field(SAME_WIDTH[victim.type]), name=victim.name)
        elif self.change == "swap":
            old[second] = self.new_field(victim.type)
            new[first], new[second] = old[second], victim
        elif self.change == "insert":
            new.insert(first, self.new_field(victim.type))
        else:
            new[first] = self.new_field(victim.type)

    def any_value(self, release, level=0):
        def value_of(field):
            if field.type not in SHAPES:
                return any_scalar(self.rng, field.type)
            elements = [self.any_value(release, level + 1) for _ in range(self.rng.randint(1, 3))]
            return {"nested": elements[0], "list": elements, "map": dict(zip("abc", elements))}[field.type]
        return {field.name: value_of(field) for field in self.releases[release][level]}

    def as_seen_by(self, release, value, level=0):
        """The reference model: fields are matched by name, and missing ones have their defaults."""
        def value_of(field):
            if field.type == "nested":
                return self.as_seen_by(release, value["inner"], level + 1)
            if field.type == "list":
                return [self.as_seen_by(release, element, level + 1) for element in value["inner"]]
            if field.type == "map":
                return {key: self.as_seen_by(release, element, level + 1) for key, element in value["inner"].items()}
            return value.get(field.name, field.default)
        return {field.name: value_of(field) for field in self.releases[release][level]}

    def declarations(self, release):
        lines = [f"namespace {self.name} {{"]
        for level in (2, 1, 0):
            lines.append(f"struct level{level} {{")
            for field in self.releases[release][level]:
                if field.type in SHAPES:
                    lines.append(f"  {SHAPES[field.type].format(f'level{level + 1}')} inner{{}};")
                else:
                    lines.append(f"  {field.type} {field.name}{{{json.dumps(field.default).strip('[]')}}};")
            lines += ["};", f"BULWARK_FIELDS(level{level})"]
        return "\n".join(lines + ["}"])


def generate(seed):
    rng = random.Random(seed)
    return [Pair(rng, index) for index in range(len(CHANGES))]


def print_header(pairs):
    for release in (1, 2):
        print(f"#if RELEASE == {release}", *(pair.declarations(release) for pair in pairs), "#endif", sep="\n")
    print("#define FOR_EACH_PAIR(action)", *(f"action({pair.name}, {index})" for index, pair in enumerate(pairs)))


if __name__ == "__main__":
    print_header(generate(int(sys.argv[1])))

"""All recipes. CI plays two neighbours, so those that take longest are not next to each other."""
from tools.apt_recipe import Apt
from tools.c_recipes import Ccache, CMake, DeclaredInputs, Make
from tools.cargo_recipes import Cargo, DummyMain
from tools.go_recipes import Go, Services
from tools.maven_recipe import Maven
from tools.npm_recipe import Npm
from tools.python_recipes import Pip, Uv

RECIPES = {recipe.name: recipe() for recipe in (
    Uv, Go, Make, Cargo, Ccache, Npm, CMake, Pip, DeclaredInputs, DummyMain, Apt, Services, Maven)}

module(probe DEPENDS base plan net cluster)

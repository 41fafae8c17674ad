/* Notation shared by the models. */

#define BIT(i) (1 << (i))
#define HAS(set, i) ((((set) >> (i)) & 1) == 1)
/* Two or more elements, which is a majority of three. */
#define SEVERAL(set) (((set) & ((set) - 1)) != 0)
/* The size of a set of up to eight elements. */
#define NIBBLE(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1) + ((set) >> 3 & 1))
#define COUNT(set) (NIBBLE(set) + NIBBLE((set) >> 4))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

#define IF if ::
#define THEN ->
#define FI :: else -> skip fi

/* Any value of the range. */
#define CHOOSE(x, low, high) x = low; do :: x < (high) -> x++ :: break od; skip

/* The name appears in the message of a failed assertion. */
#define INVARIANT(name, holds) IF !(holds) THEN c_code { Uerror("violated: " #name); } FI

/* Prints its name when a state of this kind is first reached, which shows that a model is not vacuous. */
#define WITNESS(name, is) IF is THEN c_code { static int n; if (!n++) puts("reached: " #name); } FI

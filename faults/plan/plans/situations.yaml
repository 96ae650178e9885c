name: situations
description: Leads the brokers into each situation of the catalog, with slow links, elections, kills and random faults.
min_faults: 2
situations: [all]
